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
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1799072553349);
INSERT INTO lockstep_ledger VALUES (2, 'a1071fa74d1f079fd17279af4aaa3eea1691971b5c46653682ab41b34c884711', 'create orders', 'executed', 'forward', 20, NULL, 0, 0, 0, 1799072554263);
INSERT INTO lockstep_ledger VALUES (3, '2c3e7201ae8c0f4db6dd25c16b0cbb22a74e424832a558dae93c5a7d3f4a5bc6', 'add users.handle', 'executed', 'forward', 23, NULL, 0, 0, 0, 1799072555411);
INSERT INTO lockstep_ledger VALUES (4, '5d7caf28849413619b067ebd485d28bb3e3173ff050c021d49b533d5c5b61a68', 'write users.handle', 'executed', 'forward', 25, NULL, 0, 0, 0, 1799072555975);
INSERT INTO lockstep_ledger VALUES (5, 'f96000cff851266ebc383f9d67b2f32d7d6487b6102cab800f03c9a14db91237', 'fill users.handle', 'executed', 'forward', 27, '[]', 20, 20, 1, 1799072556458);
INSERT INTO lockstep_ledger VALUES (6, 'e18fdffa54b99c8f8872a0317e86110b21bcd452a87bbc27c908491e58e83faa', 'view names', 'executed', 'forward', 30, NULL, 0, 0, 0, 1799072557153);
INSERT INTO lockstep_ledger VALUES (7, 'd1e1258b7488d544b9d8237b20981c57123a860bfdd3fbc62355de2f151154c1', 'add tax', 'executed', 'forward', 33, NULL, 0, 0, 0, 1799072557861);
INSERT INTO lockstep_ledger VALUES (8, 'beb6fd1f9a62405751132da303dd577fa7f7d826c430961a372dad4fd6c716e1', 'fill tax', 'executed', 'forward', 35, '[]', 3, 3, 2, 1799072558409);
INSERT INTO lockstep_ledger VALUES (9, '72db58538f565a08ac3fb979ff3afefa6516d9f7ab0819ca59c2ae772d7a10bb', 'check tax', 'executed', 'forward', 37, NULL, 0, 0, 0, 1799072558591);
INSERT INTO lockstep_ledger VALUES (10, 'bd4d141b04f6457be47f39b5e1257f961e4c2113fce6018415331458daf55d1f', 'run visits as written', 'executed', 'forward', 41, NULL, 0, 0, 0, 1799072569547);
INSERT INTO lockstep_ledger VALUES (11, 'fdb8cc021f94aeeff4075a2bee69947f24061cea4b3effcf9d7f89a35bdec146', 'job recount', 'executed', 'forward', 46, NULL, 0, 0, 0, 1799072570128);
INSERT INTO lockstep_ledger VALUES (12, '458ce9d8bbd361f4977dee5e41bcdf55c19258860548a0935a6cfb0deb4d65ae', 'undo job recount', 'executed', 'forward', 50, NULL, 0, 0, 0, 1799072570420);
INSERT INTO lockstep_ledger VALUES (13, 'a32b8d810c4dc57f7ebb74950c2bd274d7a867a602e5cac56a39d7cf176519cb', 'add users.fax', 'executed', 'forward', 53, NULL, 0, 0, 0, 1799072570793);
INSERT INTO lockstep_ledger VALUES (14, '870a1ac6061f0bab0c4c1484efe94a8d608252d0391296909d361141ace7db51', 'undo add users.fax', 'executed', 'forward', 56, NULL, 0, 0, 0, 1799072571024);
INSERT INTO lockstep_ledger VALUES (15, 'd23e316156df3d339c86076747dd692f89e6cced855ee949b3fe34b26394b7e8', 'add a second user 1', 'reverted', 'revert', 64, NULL, 0, 0, 0, 1799072571483);
INSERT INTO lockstep_ledger VALUES (16, '5d9b9ca7c7ca29d77b8ca0d0cca160f6686c63c2d2e06e866f870e6c9bda9a37', 'add a second user 1', 'reverted', 'revert', 69, NULL, 0, 0, 0, 1799072571798);
INSERT INTO lockstep_ledger VALUES (17, 'b23efd66a995a3d6cd42f259d61305acb91d686d5cd085ea5188ff5de6d22ce5', 'add users.email', 'executed', 'forward', 86, NULL, 0, 0, 0, 1799072573291);
INSERT INTO lockstep_ledger VALUES (18, '3a7b23904a8b2365dcf953d40b3a167877ea8aa276fe6b289fc68d1b7892f310', 'create notes', 'executed', 'forward', 89, NULL, 0, 0, 0, 1799072573450);
INSERT INTO lockstep_ledger VALUES (19, '05f1e7e460dd25503bb556c2f1e70ce7587a5fda070c8686c9d7ce02f36c83a7', 'fill users.email', 'executed', 'forward', 92, '[]', 20, 20, 1, 1799072573597);
INSERT INTO lockstep_ledger VALUES (20, '8605f263ef9ceecb999df2d32ad871447312ab334be98da6e3743fc3c885358c', 'compare users.email', 'executed', 'forward', 95, NULL, 0, 0, 0, 1799072573734);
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
INSERT INTO lockstep_meta VALUES (1, 1, '5e402dd1-7202-4928-ab18-78455243899c', 'e55979cf-c39a-4fd0-acb8-a67c09619da2', 1, 'shard-1', 4);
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
