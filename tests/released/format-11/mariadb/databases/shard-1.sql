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
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1798350372473);
INSERT INTO lockstep_ledger VALUES (2, '7c8a5787c028a3799ba3ed69988a29b6c256dc8173d3d5d21bdb52e1539e86d6', 'create orders', 'executed', 'forward', 19, NULL, 0, 0, 0, 1798350374216);
INSERT INTO lockstep_ledger VALUES (3, '389c3da8bd981f571930f12cd3ec720ed500401c036496c4b59a16185de81559', 'add users.handle', 'executed', 'forward', 22, NULL, 0, 0, 0, 1798350375801);
INSERT INTO lockstep_ledger VALUES (4, '47ccfd554218129fc4c1f5885a0a1cf85b0e8cc979ea0ea2b6ed43019b8d35c4', 'write users.handle', 'executed', 'forward', 24, NULL, 0, 0, 0, 1798350376587);
INSERT INTO lockstep_ledger VALUES (5, 'db642bc5a1d557e2d187fc1cfc45f53ace2f06525f56d60dec64430d1c464681', 'fill users.handle', 'executed', 'forward', 26, '[]', 20, 20, 1, 1798350377409);
INSERT INTO lockstep_ledger VALUES (6, '8ef44f32e8e25aacdb0c906e4cdea4f2dfdc287ee5ec4fbb436e6b99a68a1381', 'view names', 'executed', 'forward', 29, NULL, 0, 0, 0, 1798350378028);
INSERT INTO lockstep_ledger VALUES (7, 'c01229078af61e76e19ff7f971a9a5bc7261449b723a15701a46863553f0d640', 'add tax', 'executed', 'forward', 32, NULL, 0, 0, 0, 1798350378941);
INSERT INTO lockstep_ledger VALUES (8, '5530719ac8ab28f6a19e9d1f2c9b44129d5d8ed4b25bee61b593da4c1bd1b0d4', 'fill tax', 'executed', 'forward', 34, '[]', 3, 3, 2, 1798350379780);
INSERT INTO lockstep_ledger VALUES (9, 'e8afe81f492a24239d856ce9dfdeb4d71c58565dcbd5e78227f465f2a8a6a630', 'check tax', 'executed', 'forward', 36, NULL, 0, 0, 0, 1798350380461);
INSERT INTO lockstep_ledger VALUES (10, '22cf9944a380a16d36564c9cf3109c90b16a98d78658e0635e32a837548b35bf', 'add users.fax', 'executed', 'forward', 39, NULL, 0, 0, 0, 1798350381736);
INSERT INTO lockstep_ledger VALUES (11, '43acb3ff13309669830607095b0008ba1a7e2d0b2071f186790ea2a2207d3ff9', 'undo add users.fax', 'executed', 'forward', 42, NULL, 0, 0, 0, 1798350382708);
INSERT INTO lockstep_ledger VALUES (12, '89717b51b4850f68115897379cbcfffd6f350b1d07a15bdead8dbfc373334102', 'add a second user 1', 'reverted', 'revert', 50, NULL, 0, 0, 0, 1798350384984);
INSERT INTO lockstep_ledger VALUES (13, '52e36f75e923c87692a6302c9a6e80dadff8b4a473d724518b7622c3c234cb51', 'add a second user 1', 'reverted', 'revert', 55, NULL, 0, 0, 0, 1798350386094);
INSERT INTO lockstep_ledger VALUES (14, '23f5de8b59c3f3a35eba0ad2fa9b8d118a7996a47f8ead0f62551adbbddcdb01', 'add users.email', 'executed', 'forward', 72, NULL, 0, 0, 0, 1798350395039);
INSERT INTO lockstep_ledger VALUES (15, 'e6e760de36faacacf5bc4e6bd0740607e9feda51672b7d23ca0a370757116786', 'fill users.email', 'executed', 'forward', 75, '[]', 20, 20, 1, 1798350395932);
INSERT INTO lockstep_ledger VALUES (16, '55e5aac8edc0fe687e1c605808408e1faf25e0ec9e5accf1c1868a58674b367a', 'compare users.email', 'executed', 'forward', 78, NULL, 0, 0, 0, 1798350396737);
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
INSERT INTO lockstep_meta VALUES (1, 1, '541c5662-3acd-4d5c-aee6-7c79892c79c0', '0178fafc-c6b8-4ba7-b2b8-82a442ee1639', 1, 'shard-1', 5);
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
CREATE ALGORITHM=UNDEFINED DEFINER=`lockstep`@`127.0.0.1` SQL SECURITY DEFINER VIEW `names` AS select `a`.`id` AS `id`,`b`.`name` AS `name` from (`users` `a` join `users` `b` on(`b`.`id` = `a`.`id`));
SET sql_mode = 'STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER lockstep_fence BEFORE UPDATE ON lockstep_ledger FOR EACH ROW
     IF NEW.fence < OLD.fence THEN
        SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'lockstep: a fence never goes down';
     END IF;
SET sql_mode = 'STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_insert_users_mail_f65acdea` BEFORE INSERT ON `users` FOR EACH ROW BEGIN IF NEW.`email` IS NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
SET sql_mode = 'STRICT_TRANS_TABLES,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_CREATE_USER,NO_ENGINE_SUBSTITUTION';
CREATE DEFINER=`lockstep`@`127.0.0.1` TRIGGER `lockstep_sync_update_users_mail_f65acdea` BEFORE UPDATE ON `users` FOR EACH ROW BEGIN IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST(OLD.`email` AS BINARY)) THEN IF NOT (CAST(NEW.`email` AS BINARY) <=> CAST((NEW.`mail`) AS BINARY)) THEN SET NEW.`mail` = (NEW.`email`); END IF; ELSEIF NOT (CAST(NEW.`mail` AS BINARY) <=> CAST(OLD.`mail` AS BINARY)) THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`email` IS NULL AND NEW.`mail` IS NOT NULL THEN SET NEW.`email` = (NEW.`mail`); ELSEIF NEW.`mail` IS NULL AND NEW.`email` IS NOT NULL THEN SET NEW.`mail` = (NEW.`email`); END IF; END;
