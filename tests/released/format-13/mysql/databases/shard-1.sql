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
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1798517847125);
INSERT INTO lockstep_ledger VALUES (2, '7c8a5787c028a3799ba3ed69988a29b6c256dc8173d3d5d21bdb52e1539e86d6', 'create orders', 'executed', 'forward', 19, NULL, 0, 0, 0, 1798517848535);
INSERT INTO lockstep_ledger VALUES (3, '2aba25ae60322e3a6fec2deaa80c2fb7e3df0e85151ba3305b73336256c4a578', 'add users.handle', 'executed', 'forward', 22, NULL, 0, 0, 0, 1798517850026);
INSERT INTO lockstep_ledger VALUES (4, 'f50c2cc5f038ab5e9d35ff459ff20d850b12693bf694fbfb7583ae5a5e8226c7', 'write users.handle', 'executed', 'forward', 24, NULL, 0, 0, 0, 1798517850635);
INSERT INTO lockstep_ledger VALUES (5, 'a77457c1429fc381039485eb8ccd84734fdf429d24216c3a30ee2c8946fe69e4', 'fill users.handle', 'executed', 'forward', 26, '[]', 20, 20, 1, 1798517851364);
INSERT INTO lockstep_ledger VALUES (6, 'b3cb1f8d1bbf2927a1dfae47a6670c40860f4447219e3f40473c6c1e729830b8', 'view names', 'executed', 'forward', 29, NULL, 0, 0, 0, 1798517852048);
INSERT INTO lockstep_ledger VALUES (7, 'e4626c806241615adcdf57996e8108b986266bc2d0ae38df1ee9e084a466d2ef', 'add tax', 'executed', 'forward', 32, NULL, 0, 0, 0, 1798517852746);
INSERT INTO lockstep_ledger VALUES (8, '8fbef3914e072b863770f5ef32ca13a57af4dda7aa0de2659dd937516d354a0e', 'fill tax', 'executed', 'forward', 34, '[]', 3, 3, 2, 1798517853185);
INSERT INTO lockstep_ledger VALUES (9, 'e26be016c9388ca6d3f798afbbbb7b29861902d9241579a36ea1ffb5c6b384b8', 'check tax', 'executed', 'forward', 36, NULL, 0, 0, 0, 1798517853435);
INSERT INTO lockstep_ledger VALUES (10, 'a6b91ed7aafae042257631c4d80de4cdb83b21514067003f83bae711d8ed7c56', 'job recount', 'executed', 'forward', 39, NULL, 0, 0, 0, 1798517854051);
INSERT INTO lockstep_ledger VALUES (11, '8eb281d96585f6aa5a42c49f5cbcee38abbfba37af591bb7353ce883556ffd7f', 'undo job recount', 'executed', 'forward', 43, NULL, 0, 0, 0, 1798517854306);
INSERT INTO lockstep_ledger VALUES (12, '8ed129ea35bba2afaa25179f6524f326f204e1a02a65faf0cc31852129ba7b2f', 'add users.fax', 'executed', 'forward', 46, NULL, 0, 0, 0, 1798517854891);
INSERT INTO lockstep_ledger VALUES (13, '1833db921797c1075f516c71eea3d0f7938edca04b8b725d7dda2f794894926b', 'undo add users.fax', 'executed', 'forward', 49, NULL, 0, 0, 0, 1798517855172);
INSERT INTO lockstep_ledger VALUES (14, '6366d49fe4c0a31c0f2255d1754c4343ca1aca6b82fe5097b8493ad169101e3b', 'add a second user 1', 'reverted', 'revert', 57, NULL, 0, 0, 0, 1798517855737);
INSERT INTO lockstep_ledger VALUES (15, '7a5af8033d196bc879a8e1941a9e5193890bc02d391db95ec3f9acae2f5f5865', 'add a second user 1', 'reverted', 'revert', 62, NULL, 0, 0, 0, 1798517856014);
INSERT INTO lockstep_ledger VALUES (16, '1802ae5df54ac9b6450d87cecafd683e289e6f19377adc9f5d2867d2bbe4eca4', 'add users.email', 'executed', 'forward', 79, NULL, 0, 0, 0, 1798517857566);
INSERT INTO lockstep_ledger VALUES (17, '2e8e6dd6d888cd9d086fe8300b719a43f69a5658935dbca76317eb7e4596a19b', 'create notes', 'executed', 'forward', 82, NULL, 0, 0, 0, 1798517857763);
INSERT INTO lockstep_ledger VALUES (18, 'faa7f1316d6d744f4839afabd21ef8a1a5949664321435b84e950f959ed449f8', 'fill users.email', 'executed', 'forward', 85, '[]', 20, 20, 1, 1798517857936);
INSERT INTO lockstep_ledger VALUES (19, '8c1b58f91bfb17f448add47c2ac3448469508b625dd05fa13e4ea2644fe8cc31', 'compare users.email', 'executed', 'forward', 88, NULL, 0, 0, 0, 1798517858061);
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
INSERT INTO lockstep_meta VALUES (1, 1, '3503585a-ce1d-42b0-a89d-0644282c9d97', 'ee4bf4bf-59f7-4dd1-9add-c65371f65e61', 1, 'shard-1', 4);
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
