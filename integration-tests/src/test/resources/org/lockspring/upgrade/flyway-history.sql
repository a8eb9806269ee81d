-- Written by commit 9f0d7316 (stored format 5) with Flyway on PostgreSQL.
CREATE TABLE public.flyway_schema_history (
    installed_rank integer NOT NULL,
    version character varying(50),
    description character varying(200) NOT NULL,
    type character varying(20) NOT NULL,
    script character varying(1000) NOT NULL,
    checksum integer,
    installed_by character varying(100) NOT NULL,
    installed_on timestamp without time zone DEFAULT now() NOT NULL,
    execution_time integer NOT NULL,
    success boolean NOT NULL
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
INSERT INTO public.flyway_schema_history VALUES (1, '7', 'Lock tables', 'JDBC', 'org.lockspring.upgrade.V7__Lock_tables', NULL, 'postgres', '2027-01-05 05:04:45.271816', 21, true);
ALTER TABLE ONLY public.flyway_schema_history
    ADD CONSTRAINT flyway_schema_history_pk PRIMARY KEY (installed_rank);
ALTER TABLE ONLY public.lock_entry
    ADD CONSTRAINT lock_entry_pkey PRIMARY KEY (name);
ALTER TABLE ONLY public.lock_fence
    ADD CONSTRAINT lock_fence_pkey PRIMARY KEY (resource);
ALTER TABLE ONLY public.lock_run
    ADD CONSTRAINT lock_run_pkey PRIMARY KEY (name, period);
ALTER TABLE ONLY public.lock_run
    ADD CONSTRAINT lock_run_started_at_name_period_key UNIQUE (started_at, name, period);
CREATE INDEX flyway_schema_history_s_idx ON public.flyway_schema_history USING btree (success);
