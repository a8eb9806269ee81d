IF OBJECT_ID('lock_run', 'U') IS NULL
CREATE TABLE lock_run (
	name NVARCHAR(256) COLLATE Latin1_General_100_BIN2 NOT NULL,
	period NVARCHAR(30) COLLATE Latin1_General_100_BIN2 NOT NULL,
	period_end NVARCHAR(30) COLLATE Latin1_General_100_BIN2,
	outcome NVARCHAR(10) COLLATE Latin1_General_100_BIN2 NOT NULL,
	instance NVARCHAR(180) COLLATE Latin1_General_100_BIN2 NOT NULL,
	started_at NVARCHAR(30) COLLATE Latin1_General_100_BIN2 NOT NULL,
	millis BIGINT NOT NULL,
	PRIMARY KEY (name, period),
	UNIQUE (started_at, name, period)
);
