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
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1798350388481);
INSERT INTO lockstep_ledger VALUES (2, '7c8a5787c028a3799ba3ed69988a29b6c256dc8173d3d5d21bdb52e1539e86d6', 'create orders', 'executed', 'forward', 19, NULL, 0, 0, 0, 1798350390600);
INSERT INTO lockstep_ledger VALUES (3, '93155cdf625e22d1976eaa352c6b6ab21736e9c587fbb760a401011e681bde35', 'add users.handle', 'executed', 'forward', 22, NULL, 0, 0, 0, 1798350394138);
INSERT INTO lockstep_ledger VALUES (4, '5ed8240e9970642c93c174f45c911eb5c3a8caef8708cc0211ff3d69e0c4c9ee', 'write users.handle', 'executed', 'forward', 24, NULL, 0, 0, 0, 1798350395778);
INSERT INTO lockstep_ledger VALUES (5, '2184b456a1a8ca43017da2fc4c3ba38138c724d33d0f71b309dedd2b65056acf', 'fill users.handle', 'executed', 'forward', 26, '[]', 20, 20, 1, 1798350397225);
INSERT INTO lockstep_ledger VALUES (6, 'ecbf5c98e41c77384fa0cd8565c7f53463355dd7bad879e1620874c130a9d6ab', 'view names', 'executed', 'forward', 29, NULL, 0, 0, 0, 1798350398768);
INSERT INTO lockstep_ledger VALUES (7, '3fe80a184045278ee4dfe2e4a91c61abb1f9ed9afde8c5693ecb8fcc579e4313', 'add tax', 'executed', 'forward', 32, NULL, 0, 0, 0, 1798350400183);
INSERT INTO lockstep_ledger VALUES (8, 'aa12878239a40d5ac3831021c644e487bf1f00113076b4159a2f2e83ed5e95fc', 'fill tax', 'executed', 'forward', 34, '[]', 3, 3, 2, 1798350401036);
INSERT INTO lockstep_ledger VALUES (9, 'e2a8490984870cfe98dcf9688277235d88a3e37efb9a20aa46505c869daac44c', 'check tax', 'executed', 'forward', 36, NULL, 0, 0, 0, 1798350401947);
INSERT INTO lockstep_ledger VALUES (10, '54641f73776eabb21cad862a0e2809345392461481d4111253abd559924be36d', 'add users.fax', 'executed', 'forward', 39, NULL, 0, 0, 0, 1798350403414);
INSERT INTO lockstep_ledger VALUES (11, 'cb5953086e1d40877e1a82f234406c5652f423ae5c4cc090e775f218b3ec3bfb', 'undo add users.fax', 'executed', 'forward', 42, NULL, 0, 0, 0, 1798350404264);
INSERT INTO lockstep_ledger VALUES (12, 'a23cbf8680e77719eea7050e5029eba101a80b6a76f0c8d15c32fed0f4206c0c', 'add a second user 1', 'reverted', 'revert', 50, NULL, 0, 0, 0, 1798350405987);
INSERT INTO lockstep_ledger VALUES (13, '2bf8af8abd0a7b8667ce59e5fa12e1cca55beedfc7a9a7a3fdbce1153c7bf66f', 'add a second user 1', 'reverted', 'revert', 55, NULL, 0, 0, 0, 1798350406701);
INSERT INTO lockstep_ledger VALUES (14, '26b74b49e1c7e4a91f661d6f665d6b2bc5f29d59e5733f8e47ca4b8ff01e8e03', 'add users.email', 'executed', 'forward', 72, NULL, 0, 0, 0, 1798350409366);
INSERT INTO lockstep_ledger VALUES (15, 'fe59f96187ac3079d3558551a6cf738ffc5dd38dc5b30b3d3dcdaf2d717b8ffe', 'fill users.email', 'executed', 'forward', 75, '[]', 20, 20, 1, 1798350409684);
INSERT INTO lockstep_ledger VALUES (16, '497353a75c903549918b2aef1a6cbdf10c7aef12e6fa1b898ea8cb44eb4b01dc', 'compare users.email', 'executed', 'forward', 78, NULL, 0, 0, 0, 1798350409927);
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
INSERT INTO lockstep_meta VALUES (1, 1, '5ac7a883-f454-4574-8b1d-cc01c48f7d90', '172af5c0-0d47-41f9-937a-a5d932305a88', 1, 'shard-1', 4);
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
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_insert_users_mail_f65acdea` BEFORE INSERT ON `users` FOR EACH ROW BEGIN IF NEW.`email` IS NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
SET sql_mode = 'ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_update_users_mail_f65acdea` BEFORE UPDATE ON `users` FOR EACH ROW BEGIN IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST(OLD.`email` AS BINARY)) THEN IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; ELSEIF NOT (CAST(NEW.`mail` AS BINARY) <=> CAST(OLD.`mail` AS BINARY)) THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`email` IS NULL AND NEW.`mail` IS NOT NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`mail` IS NULL AND NEW.`email` IS NOT NULL THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
