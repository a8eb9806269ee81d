lock:
  # The database that has the accounts keeps the locks too: no Redis is started.
  efficiency:
    backend: jdbc
  correctness:
    backend: jdbc
  tables:
    # Create the table lock_entry.
    initialize: always
