# Only for the demo: do not deploy these settings. They override application.yml, and the profiles override them.
lock:
  fencing:
    http:
      # Services that receive the fencing tokens of the current locks.
      hosts: localhost
  tables:
    # Create the tables of the locks. In lock_fence, the database remembers the newest token of each lock.
    initialize: always

ledger:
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
  data:
    redis:
      repositories:
        enabled: false
  datasource:
    # A file that a second instance opens too. Override with spring.datasource.* for a real database.
    url: jdbc:h2:file:./data/ledger;AUTO_SERVER=TRUE
  sql:
    init:
      # schema.sql and data.sql, harmless when repeated.
      mode: always
  main:
    banner-mode: off
