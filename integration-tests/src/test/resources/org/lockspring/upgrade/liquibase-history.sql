-- Written by commit 9f0d7316 (stored format 5) with Liquibase on PostgreSQL.
CREATE TABLE public.databasechangelog (
    id character varying(255) NOT NULL,
    author character varying(255) NOT NULL,
    filename character varying(255) NOT NULL,
    dateexecuted timestamp without time zone NOT NULL,
    orderexecuted integer NOT NULL,
    exectype character varying(10) NOT NULL,
    md5sum character varying(35),
    description character varying(255),
    comments character varying(255),
    tag character varying(255),
    liquibase character varying(20),
    contexts character varying(255),
    labels character varying(255),
    deployment_id character varying(10)
);
CREATE TABLE public.databasechangeloglock (
    id integer NOT NULL,
    locked boolean NOT NULL,
    lockgranted timestamp without time zone,
    lockedby character varying(255)
);
CREATE TABLE public.lock_entry (
    name character varying(256) NOT NULL COLLATE pg_catalog."C",
    owner character varying(255) NOT NULL,
    token bigint NOT NULL,
    expires_at bigint NOT NULL
)
WITH (fillfactor='50');
CREATE TABLE public.lock_fence (
    resource character varying(256) NOT NULL COLLATE pg_catalog."C",
    token bigint NOT NULL,
    owner character varying(255) NOT NULL,
    namespace character varying(64) NOT NULL,
    updated_at timestamp with time zone NOT NULL
)
WITH (fillfactor='50');
CREATE TABLE public.lock_run (
    name character varying(256) NOT NULL COLLATE pg_catalog."C",
    period character varying(30) NOT NULL COLLATE pg_catalog."C",
    period_end character varying(30) COLLATE pg_catalog."C",
    outcome character varying(10) NOT NULL,
    instance character varying(180) NOT NULL,
    started_at character varying(30) NOT NULL COLLATE pg_catalog."C",
    millis bigint NOT NULL
);
INSERT INTO public.databasechangelog VALUES ('lock_entry', 'lockspring', 'org/lockspring/jdbc/changelog.xml', '2027-01-05 05:04:45.952675', 1, 'EXECUTED', '9:94e8b54848934679aee3b3835dd4a3e7', 'sqlFile path=schema-lock-postgresql.sql', '', NULL, '4.33.0', NULL, NULL, '9125485413');
INSERT INTO public.databasechangelog VALUES ('lock_fence', 'lockspring', 'org/lockspring/jdbc/changelog.xml', '2027-01-05 05:04:45.971027', 2, 'EXECUTED', '9:c3170ccc837888e1494cdf7ff3bf75d1', 'sqlFile path=schema-fence-postgresql.sql', '', NULL, '4.33.0', NULL, NULL, '9125485413');
INSERT INTO public.databasechangelog VALUES ('lock_run', 'lockspring', 'org/lockspring/jdbc/changelog.xml', '2027-01-05 05:04:45.986936', 3, 'EXECUTED', '9:b4ec09d261776d82df7e861b54b21102', 'sqlFile path=schema-run-postgresql.sql', '', NULL, '4.33.0', NULL, NULL, '9125485413');
INSERT INTO public.databasechangeloglock VALUES (1, false, NULL, NULL);
ALTER TABLE ONLY public.databasechangeloglock
    ADD CONSTRAINT databasechangeloglock_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.lock_entry
    ADD CONSTRAINT lock_entry_pkey PRIMARY KEY (name);
ALTER TABLE ONLY public.lock_fence
    ADD CONSTRAINT lock_fence_pkey PRIMARY KEY (resource);
ALTER TABLE ONLY public.lock_run
    ADD CONSTRAINT lock_run_pkey PRIMARY KEY (name, period);
ALTER TABLE ONLY public.lock_run
    ADD CONSTRAINT lock_run_started_at_name_period_key UNIQUE (started_at, name, period);
