-- Written by commit ad6bae4 (stored format 4) on MariaDB, with the server's clock at 2020-06-15T12:00:00Z.
CREATE TABLE `lock_entry` (
  `name` varbinary(256) NOT NULL,
  `owner` varchar(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `token` bigint(20) NOT NULL,
  `expires_at` bigint(20) NOT NULL,
  PRIMARY KEY (`name`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `lock_entry` VALUES ('shop:{draft}','named base64 \'Wm_Dqw\'',1592222400000001,1592308800000000);
CREATE TABLE `lock_fence` (
  `resource` varbinary(256) NOT NULL,
  `token` bigint(20) NOT NULL,
  `owner` varchar(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `namespace` varchar(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `updated_at` timestamp(6) NOT NULL DEFAULT current_timestamp(6),
  PRIMARY KEY (`resource`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
