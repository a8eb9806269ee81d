# Alerts for the metrics that docs/reference/operations.md describes. Adapt the limits to your locks.
groups:
  - name: distributed-locks
    rules:
      # A leader holds the lock "leader:<election>" for as long as it runs, and its followers wait for that lock.
      - alert: LockHeldForLong
        expr: max by (job, instance, name) (lock_hold_active_seconds_max{name!~"leader:.*"}) > 600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has held a lock '{{ $labels.name }}' for {{ $value | humanizeDuration }}"

      - alert: LockWaitedForLong
        expr: max by (job, instance, name) (lock_acquire_active_seconds_max{name!~"leader:.*"}) > 60
        labels:
          severity: warning
        annotations:
          summary: "A caller on {{ $labels.instance }} has waited for a lock '{{ $labels.name }}' for {{ $value | humanizeDuration }}"

      # An instance that is suspended or has crashed reports nothing, so this compares its last report.
      - alert: LockHolderDown
        expr: |
          max by (job, instance, name) (last_over_time(lock_hold_active_seconds_max{name!~"leader:.*"}[10m])) > 0
            and on (job, instance) up == 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not answer, and held a lock '{{ $labels.name }}' in its last report"

      # increase() overlooks the first loss, which creates the time series, and one right after a restart: hence the
      # second and third line.
      - alert: LockLost
        expr: |
          increase(lock_hold_seconds_count{outcome="lost"}[10m]) > 0
            or lock_hold_seconds_count{outcome="lost"} unless lock_hold_seconds_count offset 10m
            or lock_hold_seconds_count{outcome="lost"} and on (job, instance) process_uptime_seconds < 600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has lost a lock '{{ $labels.name }}' ({{ $labels.mode }}) before its end"

      - alert: StaleLockHolderRefused
        expr: |
          increase(lock_hold_seconds_count{outcome="stale"}[10m]) > 0
            or lock_hold_seconds_count{outcome="stale"} unless lock_hold_seconds_count offset 10m
            or lock_hold_seconds_count{outcome="stale"} and on (job, instance) process_uptime_seconds < 600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has stalled under a lock '{{ $labels.name }}', and its writes were refused"

      # docs/failures.md shows how to find the transaction that blocks a key.
      - alert: LockBlocked
        expr: |
          increase(lock_hold_blocked_total[10m]) > 0
            or lock_hold_blocked_total unless lock_hold_blocked_total offset 10m
            or lock_hold_blocked_total and on (job, instance) process_uptime_seconds < 600
        labels:
          severity: warning
        annotations:
          summary: "Calls on {{ $labels.instance }} time out under a lock '{{ $labels.name }}', probably behind an open transaction"

      # A period counts as missed when it ends. One that ended during an outage is counted at startup, before the first
      # scrape: hence the second line. The third reports a run long before its period ends. Raise its hour for a job
      # that takes longer, or is called less often.
      - alert: LockRunMissed
        expr: |
          increase(lock_runs_total{outcome="missed"}[1h]) > 0
            or lock_runs_total{outcome="missed"} > 0 and on (job, instance) process_uptime_seconds < 3600
            or min by (job, name) (lock_run_overdue_seconds) > 3600
        labels:
          severity: warning
        annotations:
          summary: "The job '{{ $labels.name }}' is overdue, or has not run in one of its periods"

      # Leave out the names of methods that reject their input with an exception.
      - alert: LockRunFailed
        expr: |
          increase(lock_runs_total{outcome="failed"}[1h]) > 0
            or lock_runs_total{outcome="failed"} > 0 and on (job, instance) process_uptime_seconds < 3600
        labels:
          severity: warning
        annotations:
          summary: "A run of the job '{{ $labels.name }}' has failed on {{ $labels.instance }}"
