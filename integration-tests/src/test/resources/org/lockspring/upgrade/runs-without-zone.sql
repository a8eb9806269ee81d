-- Written by commit b94f3d8 (stored format 2) on MariaDB, with the server's clock at 2020-06-15T12:00:00Z.
CREATE TABLE `lock_entry` (
  `name` varbinary(256) NOT NULL,
  `owner` varchar(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `token` bigint(20) NOT NULL,
  `expires_at` bigint(20) NOT NULL,
  PRIMARY KEY (`name`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `lock_entry` VALUES ('shop:{backup}','shop-1 since 2027-01-05T05:02:58Z a76ea4fd-a145-441c-9168-38fec6b6e35c',1592222400000001,0);
INSERT INTO `lock_entry` VALUES ('shop:{invoice:17}','shop-1 since 2027-01-05T05:02:58Z 02a718fa-b438-48ae-81ba-882785d2c7ae',1592222400000001,0);
INSERT INTO `lock_entry` VALUES ('shop:{report}','shop-1 since 2027-01-05T05:02:58Z 688bb227-5fd1-4c93-8a08-2cf0173427a1',1592222400000001,0);
CREATE TABLE `lock_fence` (
  `resource` varbinary(256) NOT NULL,
  `token` bigint(20) NOT NULL,
  `owner` varchar(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `namespace` varchar(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `updated_at` timestamp(6) NOT NULL DEFAULT current_timestamp(6),
  PRIMARY KEY (`resource`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `lock_fence` VALUES ('shop:{backup}',1592222400000001,'shop-1 since 2027-01-05T05:02:58Z a76ea4fd-a145-441c-9168-38fec6b6e35c','jdbc','2020-06-15 12:00:00.000000');
INSERT INTO `lock_fence` VALUES ('shop:{invoice:17}',1592222400000001,'shop-1 since 2027-01-05T05:02:58Z 02a718fa-b438-48ae-81ba-882785d2c7ae','jdbc','2020-06-15 12:00:00.000000');
INSERT INTO `lock_fence` VALUES ('shop:{report}',1592222400000001,'shop-1 since 2027-01-05T05:02:58Z 688bb227-5fd1-4c93-8a08-2cf0173427a1','jdbc','2020-06-15 12:00:00.000000');
CREATE TABLE `lock_run` (
  `name` varbinary(256) NOT NULL,
  `period` varchar(30) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `period_end` varchar(30) CHARACTER SET ascii COLLATE ascii_bin DEFAULT NULL,
  `outcome` varchar(10) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `instance` varchar(180) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `started_at` varchar(30) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `millis` bigint(20) NOT NULL,
  PRIMARY KEY (`name`,`period`),
  KEY `started_at` (`started_at`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `lock_run` VALUES ('shop:{backup}','2020-06-15T00:00:00Z','2020-06-16T00:00:00Z','COMMITTED','shop-1','2020-06-15T12:00:00.000Z',5);
INSERT INTO `lock_run` VALUES ('shop:{invoice:17}','forever',NULL,'COMMITTED','shop-1','2020-06-15T12:00:00.000Z',9);
INSERT INTO `lock_run` VALUES ('shop:{report}','2020-06-14T22:00:00Z','2020-06-15T22:00:00Z','COMMITTED','shop-1','2020-06-15T12:00:00.000Z',4);
