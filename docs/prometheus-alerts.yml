# Alerts for the metrics that docs/reference/operations.md describes. Adapt the limits to your locks.
groups:
  - name: distributed-locks
    rules:
      - alert: LockHeldForLong
        expr: max by (job, instance, name) (lock_hold_active_seconds_max) > 600
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has held a lock '{{ $labels.name }}' for {{ $value | humanizeDuration }}"

      - alert: LockWaitedForLong
        expr: max by (job, instance, name) (lock_acquire_active_seconds_max) > 60
        labels:
          severity: warning
        annotations:
          summary: "A caller on {{ $labels.instance }} has waited for a lock '{{ $labels.name }}' for {{ $value | humanizeDuration }}"

      # An instance that is suspended or has crashed reports nothing, so this compares its last report.
      - alert: LockHolderDown
        expr: |
          max by (job, instance, name) (last_over_time(lock_hold_active_seconds_max[10m])) > 0
            and on (job, instance) up == 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not answer, and held a lock '{{ $labels.name }}' in its last report"

      # The first loss creates the time series, and increase() does not count it: hence the second line.
      - alert: LockLost
        expr: |
          increase(lock_hold_seconds_count{outcome="lost"}[10m]) > 0
            or lock_hold_seconds_count{outcome="lost"} unless lock_hold_seconds_count offset 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has lost a lock '{{ $labels.name }}' ({{ $labels.mode }}) before its end"

      - alert: StaleLockHolderRefused
        expr: |
          increase(lock_hold_seconds_count{outcome="stale"}[10m]) > 0
            or lock_hold_seconds_count{outcome="stale"} unless lock_hold_seconds_count offset 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has stalled under a lock '{{ $labels.name }}', and its writes were refused"
