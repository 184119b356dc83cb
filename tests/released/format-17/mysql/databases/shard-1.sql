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
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1798697694792);
INSERT INTO lockstep_ledger VALUES (2, 'a1071fa74d1f079fd17279af4aaa3eea1691971b5c46653682ab41b34c884711', 'create orders', 'executed', 'forward', 20, NULL, 0, 0, 0, 1798697695490);
INSERT INTO lockstep_ledger VALUES (3, '2c3e7201ae8c0f4db6dd25c16b0cbb22a74e424832a558dae93c5a7d3f4a5bc6', 'add users.handle', 'executed', 'forward', 23, NULL, 0, 0, 0, 1798697696955);
INSERT INTO lockstep_ledger VALUES (4, '5d7caf28849413619b067ebd485d28bb3e3173ff050c021d49b533d5c5b61a68', 'write users.handle', 'executed', 'forward', 25, NULL, 0, 0, 0, 1798697697558);
INSERT INTO lockstep_ledger VALUES (5, 'f96000cff851266ebc383f9d67b2f32d7d6487b6102cab800f03c9a14db91237', 'fill users.handle', 'executed', 'forward', 27, '[]', 20, 20, 1, 1798697698034);
INSERT INTO lockstep_ledger VALUES (6, 'e18fdffa54b99c8f8872a0317e86110b21bcd452a87bbc27c908491e58e83faa', 'view names', 'executed', 'forward', 30, NULL, 0, 0, 0, 1798697698492);
INSERT INTO lockstep_ledger VALUES (7, 'd1e1258b7488d544b9d8237b20981c57123a860bfdd3fbc62355de2f151154c1', 'add tax', 'executed', 'forward', 33, NULL, 0, 0, 0, 1798697699230);
INSERT INTO lockstep_ledger VALUES (8, 'beb6fd1f9a62405751132da303dd577fa7f7d826c430961a372dad4fd6c716e1', 'fill tax', 'executed', 'forward', 35, '[]', 3, 3, 2, 1798697699799);
INSERT INTO lockstep_ledger VALUES (9, '72db58538f565a08ac3fb979ff3afefa6516d9f7ab0819ca59c2ae772d7a10bb', 'check tax', 'executed', 'forward', 37, NULL, 0, 0, 0, 1798697700150);
INSERT INTO lockstep_ledger VALUES (10, '39c9c4712fe5daabafb175ff50e116699b0fd0aa62cdde94a2c1ef3941e8969a', 'job recount', 'executed', 'forward', 40, NULL, 0, 0, 0, 1798697700740);
INSERT INTO lockstep_ledger VALUES (11, '85267fce5120ce77aaa7a4eb3f717651a83553eb3512f6cd531549e39dba91c2', 'undo job recount', 'executed', 'forward', 44, NULL, 0, 0, 0, 1798697701055);
INSERT INTO lockstep_ledger VALUES (12, '1dcc968fd58197016f502b1f98f3fa2215ea6f0abf3c08cb09b1a40e772b7c26', 'add users.fax', 'executed', 'forward', 47, NULL, 0, 0, 0, 1798697701636);
INSERT INTO lockstep_ledger VALUES (13, '2883dbe088781b0ee1af195b73ae8971479c2be2acca6ef6be0b6bddb6c1836b', 'undo add users.fax', 'executed', 'forward', 50, NULL, 0, 0, 0, 1798697701921);
INSERT INTO lockstep_ledger VALUES (14, '47d64ee297ff1196a3c93f891d971eee8b3d2a37918ae764c36a117c9a2a4f44', 'add a second user 1', 'reverted', 'revert', 58, NULL, 0, 0, 0, 1798697702448);
INSERT INTO lockstep_ledger VALUES (15, '5d261267bfb56cf1e57882bb00b9277fd9f5537de037c57507ef204e5293ba8e', 'add a second user 1', 'reverted', 'revert', 63, NULL, 0, 0, 0, 1798697702801);
INSERT INTO lockstep_ledger VALUES (16, '5ee4681b51efe095aa56d6e3bd16ec863c4339d5f619e6506ce823fd657c1c34', 'add users.email', 'executed', 'forward', 80, NULL, 0, 0, 0, 1798697704548);
INSERT INTO lockstep_ledger VALUES (17, '2bc99acef07c206cdfc4df57cadebec8c80212e5f402e16d8f002e8f536a3c94', 'create notes', 'executed', 'forward', 83, NULL, 0, 0, 0, 1798697704761);
INSERT INTO lockstep_ledger VALUES (18, 'd8d495dbc0ab5e31d8b801ed3b136702801e68ee7fa00211c7f6e24beeba4e80', 'fill users.email', 'executed', 'forward', 86, '[]', 20, 20, 1, 1798697704940);
INSERT INTO lockstep_ledger VALUES (19, 'aa3c4f1635cce912f7563b3267f61033aadebf5d4959d7824f1b25ced5f7bbef', 'compare users.email', 'executed', 'forward', 89, NULL, 0, 0, 0, 1798697705088);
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
INSERT INTO lockstep_meta VALUES (1, 1, '3c782e4d-036b-43b0-9cbe-9186b3527131', '31a29baa-b5e6-4e3b-bb99-8cff2eab61a6', 1, 'shard-1', 4);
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
CREATE ALGORITHM=UNDEFINED DEFINER=`lockstep`@`127.0.0.1` SQL SECURITY DEFINER VIEW `names` AS select `a`.`id` AS `id`,`b`.`name` AS `name` from (`users` `a` join `users` `b` on((`b`.`id` = `a`.`id`)));
SET sql_mode = 'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_fence` BEFORE UPDATE ON `lockstep_ledger` FOR EACH ROW IF NEW.fence < OLD.fence THEN
        SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'lockstep: a fence never goes down';
     END IF;
SET sql_mode = 'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_insert_users_mail_f65acdea` BEFORE INSERT ON `users` FOR EACH ROW BEGIN DECLARE EXIT HANDLER FOR 1054 BEGIN END; IF NEW.`email` IS NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
SET sql_mode = 'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_update_users_mail_f65acdea` BEFORE UPDATE ON `users` FOR EACH ROW BEGIN DECLARE EXIT HANDLER FOR 1054 BEGIN END; IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST(OLD.`email` AS BINARY)) THEN IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; ELSEIF NOT (CAST(NEW.`mail` AS BINARY) <=> CAST(OLD.`mail` AS BINARY)) THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`email` IS NULL AND NEW.`mail` IS NOT NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`mail` IS NULL AND NEW.`email` IS NOT NULL THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
