CREATE TABLE `lockstep_ledger` (
  `version` bigint(20) unsigned NOT NULL,
  `hash` varchar(255) NOT NULL,
  `step_name` text NOT NULL,
  `state` varchar(16) NOT NULL,
  `kind` varchar(16) NOT NULL,
  `fence` bigint(20) unsigned NOT NULL,
  `progress` longtext DEFAULT NULL,
  `rows_done` bigint(20) unsigned NOT NULL,
  `rows_written` bigint(20) unsigned NOT NULL,
  `batches` bigint(20) unsigned NOT NULL,
  `updated_at_ms` bigint(20) unsigned NOT NULL,
  PRIMARY KEY (`version`),
  KEY `by_state` (`state`,`version`),
  KEY `by_fence` (`fence`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1799072550645);
INSERT INTO lockstep_ledger VALUES (2, 'a1071fa74d1f079fd17279af4aaa3eea1691971b5c46653682ab41b34c884711', 'create orders', 'executed', 'forward', 20, NULL, 0, 0, 0, 1799072551142);
INSERT INTO lockstep_ledger VALUES (3, '5e8fecfc0998e28f0ba24e655094efcb05c487db9105c8e573b555429dce95c3', 'add users.handle', 'executed', 'forward', 23, NULL, 0, 0, 0, 1799072551715);
INSERT INTO lockstep_ledger VALUES (4, '245bba031ade2dba0774a7e3bca3d6a6ec49d8fbefc9e10e8fed68bca81dac6b', 'write users.handle', 'executed', 'forward', 25, NULL, 0, 0, 0, 1799072551970);
INSERT INTO lockstep_ledger VALUES (5, '53f4ab6eb671178740fe7b9bb6d131805231b33cc1614743abd79747bfdb93fe', 'fill users.handle', 'executed', 'forward', 27, '[]', 20, 20, 1, 1799072552189);
INSERT INTO lockstep_ledger VALUES (6, 'bf60226ec8773a9b681c0eaa025dbf6e507a9c11ec802bbd18ea2377fe99b875', 'view names', 'executed', 'forward', 30, NULL, 0, 0, 0, 1799072552450);
INSERT INTO lockstep_ledger VALUES (7, 'b2203b9e3e6d194e5eac7d0787b2b3e1ed107bb31f47a60921958666c9245587', 'add tax', 'executed', 'forward', 33, NULL, 0, 0, 0, 1799072552911);
INSERT INTO lockstep_ledger VALUES (8, '7142b847eff81be8e4273620ad3fad19908d8d59b547e1505771b4a5dc01b627', 'fill tax', 'executed', 'forward', 35, '[]', 3, 3, 2, 1799072553338);
INSERT INTO lockstep_ledger VALUES (9, 'f43ce341071ff4395257ffd1974df897ddc70014b8f47086df45bdf1fc85ef07', 'check tax', 'executed', 'forward', 37, NULL, 0, 0, 0, 1799072553587);
INSERT INTO lockstep_ledger VALUES (10, '16ba588fe930fd98884273c412e5c36389f43db6ccd56cc2ba5fa8c20ab30472', 'run visits as written', 'executed', 'forward', 41, NULL, 0, 0, 0, 1799072559837);
INSERT INTO lockstep_ledger VALUES (11, 'e26389385d93bfcb2920e1be3203945b0a09c18e7fac0b6c007947df062e7a79', 'job recount', 'executed', 'forward', 46, NULL, 0, 0, 0, 1799072560728);
INSERT INTO lockstep_ledger VALUES (12, '9bf16fa4fd3203b72664f7d0c4f2f62e55f7ff74d2cfa40463f88fdd88f47cf6', 'undo job recount', 'executed', 'forward', 50, NULL, 0, 0, 0, 1799072561137);
INSERT INTO lockstep_ledger VALUES (13, 'b0e33b0852bfea6f7f74194a3536e05ec59fdd07a56b4298e5e2ee8835704457', 'add users.fax', 'executed', 'forward', 53, NULL, 0, 0, 0, 1799072561640);
INSERT INTO lockstep_ledger VALUES (14, '0083d4da9ad09bbcea76dab069dcf8de9783567649b20b1d8a838e13cee2a868', 'undo add users.fax', 'executed', 'forward', 56, NULL, 0, 0, 0, 1799072562106);
INSERT INTO lockstep_ledger VALUES (15, '56effcca32624bbd9d5487d092a07622d73f8f94510867c63c489fb321f1bec5', 'add a second user 1', 'reverted', 'revert', 64, NULL, 0, 0, 0, 1799072563534);
INSERT INTO lockstep_ledger VALUES (16, '2658a1136e9c183b60ad451e7477bbeb9d8aad659b2ddcca2197b414bd33df9a', 'add a second user 1', 'reverted', 'revert', 69, NULL, 0, 0, 0, 1799072564328);
INSERT INTO lockstep_ledger VALUES (17, 'd70a841da1732395b47f9f419025e97ccc67f718a7b4cec20275ff08662d40c8', 'add users.email', 'executed', 'forward', 86, NULL, 0, 0, 0, 1799072567461);
INSERT INTO lockstep_ledger VALUES (18, '60ec7109f4de723b01c9c0d4519860e3b57b701b10d0b4332852e20be62dc00f', 'create notes', 'executed', 'forward', 89, NULL, 0, 0, 0, 1799072567762);
INSERT INTO lockstep_ledger VALUES (19, '1b278aa25f8f4e65f263fb7b5bc00ddaaf2f81fbb4ac23cdb5dad08fdf8c63b5', 'fill users.email', 'executed', 'forward', 92, '[]', 20, 20, 1, 1799072567974);
INSERT INTO lockstep_ledger VALUES (20, '35cbcfb61d64a164991387a44f182308aaaa68a8a17e39f2704b0ecaf2b01f07', 'compare users.email', 'executed', 'forward', 95, NULL, 0, 0, 0, 1799072568072);
CREATE TABLE `lockstep_meta` (
  `one_row` tinyint(4) NOT NULL,
  `format` int(10) unsigned NOT NULL,
  `database_id` varchar(64) NOT NULL,
  `cluster_id` varchar(255) NOT NULL,
  `owner_node_id` bigint(20) unsigned DEFAULT NULL,
  `owner_name` varchar(255) NOT NULL,
  `incarnation` bigint(20) unsigned NOT NULL DEFAULT 0,
  PRIMARY KEY (`one_row`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
INSERT INTO lockstep_meta VALUES (1, 1, 'c39a1246-6e34-438e-be7f-05fee247be88', '37a748df-25b7-403c-8226-5443e32866ba', 1, 'shard-1', 4);
CREATE TABLE `notes` (
  `id` bigint(20) NOT NULL,
  `body` text DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
CREATE TABLE `orders` (
  `id` bigint(20) NOT NULL,
  `total` int(11) NOT NULL,
  `tax` int(11) DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO orders VALUES (1, 100, 10);
INSERT INTO orders VALUES (2, 200, 110);
INSERT INTO orders VALUES (3, 300, 210);
CREATE TABLE `reports` (
  `id` bigint(20) NOT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
CREATE TABLE `users` (
  `id` bigint(20) NOT NULL,
  `name` text NOT NULL,
  `mail` text DEFAULT NULL,
  `email` text DEFAULT NULL,
  `handle` varchar(40) DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO users VALUES (1, 'user 1', 'User1@Example.org', 'User1@Example.org', 'USER 1');
INSERT INTO users VALUES (2, 'user 2', 'User2@Example.org', 'User2@Example.org', 'USER 2');
INSERT INTO users VALUES (3, 'user 3', 'User3@Example.org', 'User3@Example.org', 'USER 3');
INSERT INTO users VALUES (4, 'user 4', 'User4@Example.org', 'User4@Example.org', 'USER 4');
INSERT INTO users VALUES (5, 'user 5', 'User5@Example.org', 'User5@Example.org', 'USER 5');
INSERT INTO users VALUES (6, 'user 6', 'User6@Example.org', 'User6@Example.org', 'USER 6');
INSERT INTO users VALUES (7, 'user 7', 'User7@Example.org', 'User7@Example.org', 'USER 7');
INSERT INTO users VALUES (8, 'user 8', 'User8@Example.org', 'User8@Example.org', 'USER 8');
INSERT INTO users VALUES (9, 'user 9', 'User9@Example.org', 'User9@Example.org', 'USER 9');
INSERT INTO users VALUES (10, 'user 10', 'User10@Example.org', 'User10@Example.org', 'USER 10');
INSERT INTO users VALUES (11, 'user 11', 'User11@Example.org', 'User11@Example.org', 'USER 11');
INSERT INTO users VALUES (12, 'user 12', 'User12@Example.org', 'User12@Example.org', 'USER 12');
INSERT INTO users VALUES (13, 'user 13', 'User13@Example.org', 'User13@Example.org', 'USER 13');
INSERT INTO users VALUES (14, 'user 14', 'User14@Example.org', 'User14@Example.org', 'USER 14');
INSERT INTO users VALUES (15, 'user 15', 'User15@Example.org', 'User15@Example.org', 'USER 15');
INSERT INTO users VALUES (16, 'user 16', 'User16@Example.org', 'User16@Example.org', 'USER 16');
INSERT INTO users VALUES (17, 'user 17', 'User17@Example.org', 'User17@Example.org', 'USER 17');
INSERT INTO users VALUES (18, 'user 18', 'User18@Example.org', 'User18@Example.org', 'USER 18');
INSERT INTO users VALUES (19, 'user 19', 'User19@Example.org', 'User19@Example.org', 'USER 19');
INSERT INTO users VALUES (20, 'user 20', 'User20@Example.org', 'User20@Example.org', 'USER 20');
CREATE TABLE `visits` (
  `id` bigint(20) NOT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
CREATE ALGORITHM=UNDEFINED DEFINER=`lockstep`@`127.0.0.1` SQL SECURITY DEFINER VIEW `names` AS select `a`.`id` AS `id`,`b`.`name` AS `name` from (`users` `a` join `users` `b` on(`b`.`id` = `a`.`id`));
SET sql_mode = 'STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER lockstep_fence BEFORE UPDATE ON lockstep_ledger FOR EACH ROW
     IF NEW.fence < OLD.fence THEN
        SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'lockstep: a fence never goes down';
     END IF;
SET sql_mode = 'STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_insert_users_mail_f65acdea` BEFORE INSERT ON `users` FOR EACH ROW BEGIN DECLARE EXIT HANDLER FOR 1054 BEGIN END; IF NEW.`email` IS NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
SET sql_mode = 'STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_update_users_mail_f65acdea` BEFORE UPDATE ON `users` FOR EACH ROW BEGIN DECLARE EXIT HANDLER FOR 1054 BEGIN END; IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST(OLD.`email` AS BINARY)) THEN IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; ELSEIF NOT (CAST(NEW.`mail` AS BINARY) <=> CAST(OLD.`mail` AS BINARY)) THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`email` IS NULL AND NEW.`mail` IS NOT NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`mail` IS NULL AND NEW.`email` IS NOT NULL THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
