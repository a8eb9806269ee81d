CREATE TABLE lock_run (
	name VARCHAR2(256 BYTE) NOT NULL,
	period VARCHAR2(30 BYTE) NOT NULL,
	period_end VARCHAR2(30 BYTE),
	outcome VARCHAR2(10 BYTE) NOT NULL,
	instance VARCHAR2(180 CHAR) NOT NULL,
	started_at VARCHAR2(30 BYTE) NOT NULL,
	millis NUMBER(19) NOT NULL,
	PRIMARY KEY (name, period),
	UNIQUE (started_at, name, period)
);
