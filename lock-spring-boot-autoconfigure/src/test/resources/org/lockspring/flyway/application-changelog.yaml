databaseChangeLog:
  - include: { file: org/lockspring/jdbc/changelog.xml }
