# Cases for "promtool test rules", with one sample a minute. AlertRulesTests runs them.
rule_files:
  - ../../../../docs/prometheus-alerts.yml
evaluation_interval: 1m
tests:
  - name: a healthy instance that leads, follows, holds, waits and runs its job
    interval: 1m
    input_series:
      - series: 'up{job="shop", instance="a"}'
        values: 1x180
      - series: 'process_uptime_seconds{job="shop", instance="a"}'
        values: 0+60x180
      - series: 'lock_hold_active_seconds_max{job="shop", instance="a", backend="redis", mode="efficiency", name="leader:orders"}'
        values: 0+60x180
      - series: 'lock_acquire_active_seconds_max{job="shop", instance="a", backend="redis", mode="efficiency", name="leader:orders"}'
        values: 90x180
      - series: 'lock_hold_active_seconds_max{job="shop", instance="a", backend="redis", mode="efficiency", name="report"}'
        values: 0+60x9 0x170
      - series: 'lock_acquire_active_seconds_max{job="shop", instance="a", backend="redis", mode="efficiency", name="report"}'
        values: 0 30 0x178
      - series: 'lock_hold_seconds_count{job="shop", instance="a", backend="redis", error="none", mode="efficiency", name="report", outcome="released"}'
        values: _x9 1+1x170
      - series: 'lock_runs_total{job="shop", instance="a", name="nightly", outcome="committed"}'
        values: 0x60 1x119
      - series: 'lock_runs_total{job="shop", instance="a", name="nightly", outcome="failed"}'
        values: 0x180
      - series: 'lock_runs_total{job="shop", instance="a", name="nightly", outcome="missed"}'
        values: 0x180
    promql_expr_test:
      - eval_time: 3h
        expr: count_over_time(ALERTS[3h])
        exp_samples: []

  - name: a leader that is restarted
    interval: 1m
    input_series:
      - series: 'up{job="shop", instance="a"}'
        values: 1x30 0x2 1x146
      - series: 'lock_hold_active_seconds_max{job="shop", instance="a", backend="redis", mode="efficiency", name="leader:orders"}'
        values: 0+60x30 stale
    promql_expr_test:
      - eval_time: 3h
        expr: count_over_time(ALERTS[3h])
        exp_samples: []

  - name: a long hold and a long wait
    interval: 1m
    input_series:
      - series: 'lock_hold_active_seconds_max{job="shop", instance="a", backend="redis", mode="efficiency", name="report"}'
        values: 0+60x15 0x10
      - series: 'lock_acquire_active_seconds_max{job="shop", instance="a", backend="redis", mode="efficiency", name="report"}'
        values: 0+60x15 0x10
    alert_rule_test:
      - eval_time: 11m
        alertname: LockHeldForLong
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, name: report }
            exp_annotations:
              summary: "a has held a lock 'report' for 11m 0s"
      - eval_time: 2m
        alertname: LockWaitedForLong
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, name: report }
            exp_annotations:
              summary: "A caller on a has waited for a lock 'report' for 2m 0s"
    promql_expr_test:
      - eval_time: 17m
        expr: ALERTS
        exp_samples: []

  - name: a holder that stops responding
    interval: 1m
    input_series:
      - series: 'up{job="shop", instance="a"}'
        values: 1x5 0x20
      - series: 'lock_hold_active_seconds_max{job="shop", instance="a", backend="redis", mode="efficiency", name="report"}'
        values: 0+20x5 stale
    alert_rule_test:
      - eval_time: 7m
        alertname: LockHolderDown
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, name: report }
            exp_annotations:
              summary: "a does not answer, and held a lock 'report' in its last report"
    promql_expr_test:
      - eval_time: 5m
        expr: ALERTS
        exp_samples: []
      - eval_time: 20m
        expr: ALERTS
        exp_samples: []

  - name: a first loss, which creates its series, and a second one
    interval: 1m
    input_series:
      - series: 'process_uptime_seconds{job="shop", instance="a"}'
        values: 86400+60x180
      - series: 'lock_hold_seconds_count{job="shop", instance="a", backend="redis", error="none", mode="efficiency", name="report", outcome="lost"}'
        values: _x19 1x20 2x20
      - series: 'lock_hold_seconds_count{job="shop", instance="a", backend="redis", error="none", mode="correctness", name="account", outcome="stale"}'
        values: _x19 1x20 2x20
    alert_rule_test:
      - eval_time: 22m
        alertname: LockLost
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, backend: redis, error: none, mode: efficiency, name: report, outcome: lost }
            exp_annotations:
              summary: "a has lost a lock 'report' (efficiency) before its end"
      - eval_time: 22m
        alertname: StaleLockHolderRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, backend: redis, error: none, mode: correctness, name: account, outcome: stale }
            exp_annotations:
              summary: "a has stalled under a lock 'account', and its writes were refused"
      - eval_time: 42m
        alertname: LockLost
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, backend: redis, error: none, mode: efficiency, name: report, outcome: lost }
            exp_annotations:
              summary: "a has lost a lock 'report' (efficiency) before its end"
      - eval_time: 42m
        alertname: StaleLockHolderRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, backend: redis, error: none, mode: correctness, name: account, outcome: stale }
            exp_annotations:
              summary: "a has stalled under a lock 'account', and its writes were refused"
    promql_expr_test:
      - eval_time: 35m
        expr: ALERTS
        exp_samples: []
      - eval_time: 55m
        expr: ALERTS
        exp_samples: []

  - name: a loss before a restart, and one right after it
    interval: 1m
    input_series:
      - series: 'process_uptime_seconds{job="shop", instance="a"}'
        values: 86400+60x30 0+60x30
      - series: 'lock_hold_seconds_count{job="shop", instance="a", backend="redis", error="none", mode="efficiency", name="report", outcome="lost"}'
        values: 1x61
      - series: 'lock_hold_seconds_count{job="shop", instance="a", backend="redis", error="none", mode="correctness", name="account", outcome="stale"}'
        values: 1x61
    alert_rule_test:
      - eval_time: 33m
        alertname: LockLost
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, backend: redis, error: none, mode: efficiency, name: report, outcome: lost }
            exp_annotations:
              summary: "a has lost a lock 'report' (efficiency) before its end"
      - eval_time: 33m
        alertname: StaleLockHolderRefused
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, backend: redis, error: none, mode: correctness, name: account, outcome: stale }
            exp_annotations:
              summary: "a has stalled under a lock 'account', and its writes were refused"
    promql_expr_test:
      - eval_time: 25m
        expr: ALERTS
        exp_samples: []
      - eval_time: 45m
        expr: ALERTS
        exp_samples: []

  - name: a first blocked call, which creates its series, a second one, and one right after a restart
    interval: 1m
    input_series:
      - series: 'process_uptime_seconds{job="shop", instance="a"}'
        values: 86400+60x60 0+60x30
      - series: 'lock_hold_blocked_total{job="shop", instance="a", backend="redis", mode="correctness", name="account"}'
        values: _x19 1x20 2x50
    alert_rule_test:
      - eval_time: 22m
        alertname: LockBlocked
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, backend: redis, mode: correctness, name: account }
            exp_annotations:
              summary: "Calls on a time out under a lock 'account', probably behind an open transaction"
      - eval_time: 42m
        alertname: LockBlocked
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, backend: redis, mode: correctness, name: account }
            exp_annotations:
              summary: "Calls on a time out under a lock 'account', probably behind an open transaction"
      - eval_time: 63m
        alertname: LockBlocked
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, backend: redis, mode: correctness, name: account }
            exp_annotations:
              summary: "Calls on a time out under a lock 'account', probably behind an open transaction"
    promql_expr_test:
      - eval_time: 35m
        expr: ALERTS
        exp_samples: []
      - eval_time: 55m
        expr: ALERTS
        exp_samples: []
      - eval_time: 75m
        expr: ALERTS
        exp_samples: []

  - name: a first missed and a first failed run
    interval: 1m
    input_series:
      - series: 'process_uptime_seconds{job="shop", instance="a"}'
        values: 86400+60x180
      - series: 'lock_runs_total{job="shop", instance="a", name="nightly", outcome="missed"}'
        values: 0x69 1x110
      - series: 'lock_runs_total{job="shop", instance="a", name="nightly", outcome="failed"}'
        values: 0x69 1x110
    alert_rule_test:
      - eval_time: 72m
        alertname: LockRunMissed
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, name: nightly, outcome: missed }
            exp_annotations:
              summary: "The job 'nightly' is overdue, or has not run in one of its periods"
      - eval_time: 72m
        alertname: LockRunFailed
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, name: nightly, outcome: failed }
            exp_annotations:
              summary: "A run of the job 'nightly' has failed on a"
    promql_expr_test:
      - eval_time: 65m
        expr: ALERTS
        exp_samples: []
      - eval_time: 135m
        expr: ALERTS
        exp_samples: []

  - name: runs that are counted before the first scrape after a restart
    interval: 1m
    input_series:
      - series: 'process_uptime_seconds{job="shop", instance="a"}'
        values: 86400+60x89 0+60x90
      - series: 'lock_runs_total{job="shop", instance="a", name="nightly", outcome="missed"}'
        values: 1x180
      - series: 'lock_runs_total{job="shop", instance="a", name="nightly", outcome="failed"}'
        values: 1x180
    alert_rule_test:
      - eval_time: 92m
        alertname: LockRunMissed
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, name: nightly, outcome: missed }
            exp_annotations:
              summary: "The job 'nightly' is overdue, or has not run in one of its periods"
      - eval_time: 92m
        alertname: LockRunFailed
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, instance: a, name: nightly, outcome: failed }
            exp_annotations:
              summary: "A run of the job 'nightly' has failed on a"
    promql_expr_test:
      - eval_time: 85m
        expr: ALERTS
        exp_samples: []
      - eval_time: 155m
        expr: ALERTS
        exp_samples: []

  - name: a run that is due and does not finish
    interval: 1m
    input_series:
      - series: 'lock_run_overdue_seconds{job="shop", instance="a", name="nightly"}'
        values: 0+60x89 0x90
    alert_rule_test:
      - eval_time: 62m
        alertname: LockRunMissed
        exp_alerts:
          - exp_labels: { severity: warning, job: shop, name: nightly }
            exp_annotations:
              summary: "The job 'nightly' is overdue, or has not run in one of its periods"
    promql_expr_test:
      - eval_time: 55m
        expr: ALERTS
        exp_samples: []
      - eval_time: 95m
        expr: ALERTS
        exp_samples: []

  - name: a restart long after a failure
    interval: 1m
    input_series:
      - series: 'process_uptime_seconds{job="shop", instance="a"}'
        values: 86400+60x89 0+60x90
      - series: 'lock_runs_total{job="shop", instance="a", name="nightly", outcome="missed"}'
        values: 1x89 0x90
      - series: 'lock_runs_total{job="shop", instance="a", name="nightly", outcome="failed"}'
        values: 1x89 0x90
    promql_expr_test:
      - eval_time: 3h
        expr: count_over_time(ALERTS[3h])
        exp_samples: []
