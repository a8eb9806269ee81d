lock:
  # A definition or a property that would remove the protection stops the application.
  on-mistake: fail
  # Named, because the database has the traces of the other profiles' backends.
  efficiency:
    backend: redis
  correctness:
    backend: redis
  # Prefix of every lock in Redis: instances that share locks must share it.
  namespace: ledger
  # How long a crashed holder blocks others. @DistributedLock(ttl = ...) overrides it.
  ttl: 10s
  # How long to wait for a busy lock before LockNotAcquiredException. The default is not to wait.
  wait-time: 3s
  fencing:
    http:
      # Services that receive the fencing tokens of the current locks.
      hosts: localhost
    jdbc:
      # Create the table lock_fence, in which the database remembers the newest token of each lock.
      initialize-schema: always

ledger:
  # When the interest is computed, by one instance per tick.
  interest-cron: "*/30 * * * * *"
  # The service that changes the ledger in a transfer across two services.
  url: http://localhost:8080
  # How long a transfer with a pause holds its locks.
  pause-ttl: 2s
  # Where a Redis is joined or started, unless spring.data.redis.host, port or url is set.
  embedded-redis-port: 6399
  # Where a Redis that is started here keeps its append-only file.
  embedded-redis-directory: data/redis-${ledger.embedded-redis-port}
  # Requests for other host names are refused.
  hosts: localhost,127.0.0.1,[::1]

server:
  # The sample has no authentication, and its page starts processes.
  address: 127.0.0.1

# Any local user may see and release the locks of this sample. Protect these endpoints in an application.
management:
  endpoint:
    health:
      show-details: always
    locks:
      access: unrestricted
      show-keys: always
  endpoints:
    web:
      exposure:
        include: health,locks,prometheus

spring:
  application:
    name: ledger
  data:
    redis:
      # A lock cannot be refused sooner than Redis is given up. The default is a minute.
      timeout: 2s
      repositories:
        enabled: false
  datasource:
    # A file that a second instance opens too. Override with spring.datasource.* for a real database.
    url: jdbc:h2:file:./data/ledger;AUTO_SERVER=TRUE
  sql:
    init:
      # schema.sql and data.sql, harmless when repeated.
      mode: always
  mvc:
    problemdetails:
      enabled: true
  main:
    banner-mode: off
