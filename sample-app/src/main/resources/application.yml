# Safe to copy. Add the addresses of your Redis and your database, and create the table lock_fence in a migration.
lock:
  # Prefix of every lock in Redis: instances that share locks must share it.
  namespace: ledger
  # Named, so that a new dependency cannot move the locks to another store.
  efficiency:
    backend: redis
  correctness:
    backend: redis
  # How long a crashed holder blocks others. @DistributedLock(ttl = ...) overrides it.
  ttl: 10s
  # How long to wait for a busy lock before LockNotAcquiredException.
  wait-time: 3s

ledger:
  # When the interest is computed, by one instance per tick.
  interest-cron: "*/30 * * * * *"

spring:
  application:
    name: ledger
  mvc:
    problemdetails:
      enabled: true
  config:
    # Only for the demo: leave this out of your copy.
    import: optional:classpath:demo.yml
