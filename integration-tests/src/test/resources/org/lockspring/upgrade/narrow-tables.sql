-- Written by commit 56ccef5 (stored format 1) on MariaDB, with the server's clock at 2020-06-15T12:00:00Z.
CREATE TABLE `lock_entry` (
  `name` varbinary(256) NOT NULL,
  `owner` varchar(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `token` bigint(20) NOT NULL,
  `expires_at` bigint(20) NOT NULL,
  PRIMARY KEY (`name`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `lock_entry` VALUES ('shop:{account}','314c1c93-7c8b-4c0d-a3bc-a0af7ea54615',1592222400000002,0);
CREATE TABLE `lock_fence` (
  `resource` varbinary(256) NOT NULL,
  `token` bigint(20) NOT NULL,
  `owner` varchar(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `namespace` varchar(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
  `updated_at` timestamp(6) NOT NULL DEFAULT current_timestamp(6),
  PRIMARY KEY (`resource`)
) ENGINE=InnoDB DEFAULT CHARSET=latin1 COLLATE=latin1_swedish_ci;
INSERT INTO `lock_fence` VALUES ('shop:{account}',1592222400000002,'314c1c93-7c8b-4c0d-a3bc-a0af7ea54615','jdbc','2020-06-15 12:00:00.000000');
INSERT INTO `lock_fence` VALUES ('shop:{stock}',1592222401565542,'8d650828-f922-4409-a076-47c8da8f5c1c','redis','2020-06-15 12:00:00.000000');
