CREATE TABLE `lockstep_kept_52_users_fax_b264d358` (
  `lockstep_row` bigint NOT NULL,
  `lockstep_cause` varchar(32) DEFAULT NULL,
  `id` bigint DEFAULT NULL,
  `fax` text CHARACTER SET utf8mb4 COLLATE utf8mb4_0900_ai_ci,
  PRIMARY KEY (`lockstep_row`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci;
INSERT INTO lockstep_kept_52_users_fax_b264d358 VALUES (1, NULL, 1, '123');
CREATE TABLE `lockstep_ledger` (
  `version` bigint unsigned NOT NULL,
  `hash` varchar(255) COLLATE utf8mb4_bin NOT NULL,
  `step_name` text COLLATE utf8mb4_bin NOT NULL,
  `state` varchar(16) COLLATE utf8mb4_bin NOT NULL,
  `kind` varchar(16) COLLATE utf8mb4_bin NOT NULL,
  `fence` bigint unsigned NOT NULL,
  `progress` longtext COLLATE utf8mb4_bin,
  `rows_done` bigint unsigned NOT NULL,
  `rows_written` bigint unsigned NOT NULL,
  `batches` bigint unsigned NOT NULL,
  `updated_at_ms` bigint unsigned NOT NULL,
  PRIMARY KEY (`version`),
  KEY `by_state` (`state`,`version`),
  KEY `by_fence` (`fence`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1799422557607);
INSERT INTO lockstep_ledger VALUES (2, 'a1071fa74d1f079fd17279af4aaa3eea1691971b5c46653682ab41b34c884711', 'create orders', 'executed', 'forward', 20, NULL, 0, 0, 0, 1799422558301);
INSERT INTO lockstep_ledger VALUES (3, '2c3e7201ae8c0f4db6dd25c16b0cbb22a74e424832a558dae93c5a7d3f4a5bc6', 'add users.handle', 'executed', 'forward', 23, NULL, 0, 0, 0, 1799422559139);
INSERT INTO lockstep_ledger VALUES (4, 'a70462faf5d949ee09a1f20a65723877e6b74f90c0989caf1cad7a096195902f', 'wait until all clients write users.handle', 'executed', 'forward', 25, NULL, 0, 0, 0, 1799422559585);
INSERT INTO lockstep_ledger VALUES (5, 'd31af5a8ab6e09d1f82677de8677215afd875ee808346d30bda6e5d064dc6c95', 'backfill users.handle', 'executed', 'forward', 27, '[]', 20, 20, 1, 1799422559882);
INSERT INTO lockstep_ledger VALUES (6, '4c3a14da6f8836891fe9971e5b4ba0df4f2f0fc082bf2a80fba4757758bc9ee4', 'create view names', 'executed', 'forward', 30, NULL, 0, 0, 0, 1799422560293);
INSERT INTO lockstep_ledger VALUES (7, '9a8848bb22e426eaddc80a08be4fb8fec49da5a392774e86b3bb5425e0dedd60', 'add tax', 'executed', 'forward', 33, NULL, 0, 0, 0, 1799422560963);
INSERT INTO lockstep_ledger VALUES (8, '427984a6293591574155041275685a7337b03f26c1faea68ed2a843ae3c55c74', 'fill tax', 'executed', 'forward', 35, '[]', 3, 3, 2, 1799422561380);
INSERT INTO lockstep_ledger VALUES (9, 'e5f6fc02d335a5c3d5ece552a2b2fcb0d4433e6807e3fc16b343893d5f0eff6e', 'check tax', 'executed', 'forward', 37, NULL, 0, 0, 0, 1799422561736);
INSERT INTO lockstep_ledger VALUES (10, 'd3b20d247463e524560a4a08fd3759442d707183434c34f6a04035cc2a6db041', 'run visits as written', 'executed', 'forward', 41, NULL, 0, 0, 0, 1799422570326);
INSERT INTO lockstep_ledger VALUES (11, 'ec43c679710e1867726be3105734e244e441398765bdf39fbad79e73483a204d', 'run job recount', 'executed', 'forward', 46, NULL, 0, 0, 0, 1799422570914);
INSERT INTO lockstep_ledger VALUES (12, '93e88eb1ce7927c04ef66b2f253bc24fa60bcdbb53c08ed4be6d0cdaa2d4922d', 'undo run job recount', 'executed', 'forward', 50, NULL, 0, 0, 0, 1799422571181);
INSERT INTO lockstep_ledger VALUES (13, '6260a9e975b09bb4fd1c2a1b6e424972ac06d210f74301d159e6b91e4cf5851d', 'add users.fax', 'executed', 'forward', 53, NULL, 0, 0, 0, 1799422571535);
INSERT INTO lockstep_ledger VALUES (14, '10c2c045325512e24380e8e63f803c9d4980fd8333f214aee5655fc6481b06b8', 'undo add users.fax', 'executed', 'forward', 56, NULL, 0, 0, 0, 1799422571828);
INSERT INTO lockstep_ledger VALUES (15, '33b8903d46f4ebad6eb45c4e6f59f5d66b2928beb04cd7c24d8ea5f5db815061', 'add a second user 1', 'reverted', 'revert', 64, NULL, 0, 0, 0, 1799422572351);
INSERT INTO lockstep_ledger VALUES (16, '4cc64eedb7d8bd4236a933b9f24e56ce95ebf12b0474f0d15e5fcad7478073f5', 'add a second user 1', 'reverted', 'revert', 69, NULL, 0, 0, 0, 1799422572647);
INSERT INTO lockstep_ledger VALUES (17, 'eec881d70deeb67b21163d6f2d5151cbd720ee31b0f6e2b34bb20d716a4a90f9', 'add users.email', 'executed', 'forward', 86, NULL, 0, 0, 0, 1799422573854);
INSERT INTO lockstep_ledger VALUES (18, '12501881b69b2e7f164322518ea65c70674879b991b316e1bc1cb1781b751553', 'create notes', 'executed', 'forward', 89, NULL, 0, 0, 0, 1799422573981);
INSERT INTO lockstep_ledger VALUES (19, '449dd6ba28b770a47aa174386cec48b80ecb4aa8a56d22b6b1a06fa147b4a3f7', 'backfill users.email', 'executed', 'forward', 92, '[]', 20, 20, 1, 1799422574094);
INSERT INTO lockstep_ledger VALUES (20, 'f998b6846399b6aa4f7b75500a03f28e434ef60daacebd97b0a3b11740e58741', 'verify the backfill of users.email', 'executed', 'forward', 95, NULL, 0, 0, 0, 1799422574184);
CREATE TABLE `lockstep_meta` (
  `one_row` tinyint NOT NULL,
  `format` int unsigned NOT NULL,
  `database_id` varchar(64) COLLATE utf8mb4_bin NOT NULL,
  `cluster_id` varchar(255) COLLATE utf8mb4_bin NOT NULL,
  `owner_node_id` bigint unsigned DEFAULT NULL,
  `owner_name` varchar(255) COLLATE utf8mb4_bin NOT NULL,
  `incarnation` bigint unsigned NOT NULL DEFAULT '0',
  PRIMARY KEY (`one_row`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
INSERT INTO lockstep_meta VALUES (1, 1, '041d7903-c86e-41b2-a1c7-80136cf0dfc9', '104a6537-30c0-49bf-875c-2fb8b6d8339c', 1, 'shard-1', 4);
CREATE TABLE `notes` (
  `id` bigint NOT NULL,
  `body` text,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci;
CREATE TABLE `orders` (
  `id` bigint NOT NULL,
  `total` int NOT NULL,
  `tax` int DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci;
INSERT INTO orders VALUES (1, 100, 10);
INSERT INTO orders VALUES (2, 200, 110);
INSERT INTO orders VALUES (3, 300, 210);
CREATE TABLE `reports` (
  `id` bigint NOT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci;
CREATE TABLE `users` (
  `id` bigint NOT NULL,
  `name` text NOT NULL,
  `mail` text,
  `email` text,
  `handle` varchar(40) DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci;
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
  `id` bigint NOT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci;
CREATE ALGORITHM=UNDEFINED DEFINER=`lockstep`@`127.0.0.1` SQL SECURITY DEFINER VIEW `names` AS select `a`.`id` AS `id`,`b`.`name` AS `name` from (`users` `a` join `users` `b` on((`b`.`id` = `a`.`id`)));
SET sql_mode = 'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_fence` BEFORE UPDATE ON `lockstep_ledger` FOR EACH ROW IF NEW.fence < OLD.fence THEN
        SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'lockstep: a fence never goes down';
     END IF;
SET sql_mode = 'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_insert_users_mail_f65acdea` BEFORE INSERT ON `users` FOR EACH ROW BEGIN DECLARE EXIT HANDLER FOR 1054 BEGIN END; IF NEW.`email` IS NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
SET sql_mode = 'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_update_users_mail_f65acdea` BEFORE UPDATE ON `users` FOR EACH ROW BEGIN DECLARE EXIT HANDLER FOR 1054 BEGIN END; IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST(OLD.`email` AS BINARY)) THEN IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; ELSEIF NOT (CAST(NEW.`mail` AS BINARY) <=> CAST(OLD.`mail` AS BINARY)) THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`email` IS NULL AND NEW.`mail` IS NOT NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`mail` IS NULL AND NEW.`email` IS NOT NULL THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
