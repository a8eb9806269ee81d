CREATE TABLE lock_run (
	name VARCHAR(256) NOT NULL,
	period VARCHAR(30) NOT NULL,
	period_end VARCHAR(30),
	outcome VARCHAR(10) NOT NULL,
	instance VARCHAR(180) NOT NULL,
	started_at VARCHAR(30) NOT NULL,
	millis BIGINT NOT NULL,
	PRIMARY KEY (name, period),
	UNIQUE (started_at, name, period)
);
