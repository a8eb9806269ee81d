lock:
  # The transfers' own transactions hold the locks: no Redis is started, and no lock can be lost.
  correctness:
    backend: transaction
  # The interest job needs a lock without a transaction.
  efficiency:
    backend: jdbc
  tables:
    # Create the table lock_entry.
    initialize: always
