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
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1798432219105);
INSERT INTO lockstep_ledger VALUES (2, '7c8a5787c028a3799ba3ed69988a29b6c256dc8173d3d5d21bdb52e1539e86d6', 'create orders', 'executed', 'forward', 19, NULL, 0, 0, 0, 1798432219853);
INSERT INTO lockstep_ledger VALUES (3, 'c76176344394c74a55ea4f4594f7e68f52a5759764687905f1102eafafbb1a1f', 'add users.handle', 'executed', 'forward', 22, NULL, 0, 0, 0, 1798432220531);
INSERT INTO lockstep_ledger VALUES (4, '30ba302642009b783ae0843f2ae23cf3d8cd866d23600071de24606f88beffe5', 'write users.handle', 'executed', 'forward', 24, NULL, 0, 0, 0, 1798432220834);
INSERT INTO lockstep_ledger VALUES (5, '90892856accf73ba63fc3f653530dbbc044eaf674db3064d887d93dd1196b769', 'fill users.handle', 'executed', 'forward', 26, '[]', 20, 20, 1, 1798432221116);
INSERT INTO lockstep_ledger VALUES (6, '2abfd61330ef44d41c722be3da94b8150b84795d4ae9329eddc87477ed8e84e0', 'view names', 'executed', 'forward', 29, NULL, 0, 0, 0, 1798432221380);
INSERT INTO lockstep_ledger VALUES (7, 'a1b452275de0450a3e515bc926e0d52022122f7d8e332e9e35c92493d5d85edd', 'add tax', 'executed', 'forward', 32, NULL, 0, 0, 0, 1798432221758);
INSERT INTO lockstep_ledger VALUES (8, '94aa89ffb5c95cbcd797f77b58db952745179d4dab66586d55de52425f24d9e8', 'fill tax', 'executed', 'forward', 34, '[]', 3, 3, 2, 1798432222121);
INSERT INTO lockstep_ledger VALUES (9, '9dd8d5f9f544bdcad4f254f3691b7637c57a3ac26d7f50710b2804056a04c51a', 'check tax', 'executed', 'forward', 36, NULL, 0, 0, 0, 1798432222196);
INSERT INTO lockstep_ledger VALUES (10, 'f6ddbc17c2716c68218830abdeebb0e356f0e9743f3f2b227b2b61302e32549f', 'add users.fax', 'executed', 'forward', 39, NULL, 0, 0, 0, 1798432222859);
INSERT INTO lockstep_ledger VALUES (11, 'f834142f1f0cdb186fbbb29e6edfb9f413ea0f8cef613edd3f2da95c00e2a083', 'undo add users.fax', 'executed', 'forward', 42, NULL, 0, 0, 0, 1798432223400);
INSERT INTO lockstep_ledger VALUES (12, '3b7dda35d2bee88b29d02c173e16feb6713c20f40f15f29769521deb2ba99a1c', 'add a second user 1', 'reverted', 'revert', 50, NULL, 0, 0, 0, 1798432224510);
INSERT INTO lockstep_ledger VALUES (13, '7e11227be55c62b182c1f04b0e8d2934b4ac4169b6d65892ad12e81fa4f3586c', 'add a second user 1', 'reverted', 'revert', 55, NULL, 0, 0, 0, 1798432225086);
INSERT INTO lockstep_ledger VALUES (14, 'c8df35000af2713e462c02be0494ab218c6612d688cc664d211808fa5ad4e82a', 'add users.email', 'executed', 'forward', 72, NULL, 0, 0, 0, 1798432229688);
INSERT INTO lockstep_ledger VALUES (15, '1b1d69f616543a28e4c45158e70352fac6c9e6e1705099ce286a76ef740ac88e', 'create notes', 'executed', 'forward', 75, NULL, 0, 0, 0, 1798432230122);
INSERT INTO lockstep_ledger VALUES (16, '37fd5f6fff6a2390bb2e1f28f8a0feac7945ed2bc37178a5b37cbd62ea60c61b', 'fill users.email', 'executed', 'forward', 78, '[]', 20, 20, 1, 1798432230721);
INSERT INTO lockstep_ledger VALUES (17, 'fc394b97fffcc5df32f1bddc26000f88ffdff306cb6146d92c54adeb48536d49', 'compare users.email', 'executed', 'forward', 81, NULL, 0, 0, 0, 1798432231116);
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
INSERT INTO lockstep_meta VALUES (1, 1, '720391c7-5b9a-44f3-bdbf-405bf77f113c', '1a4b48fc-fe30-42fd-ae8d-103fb275770f', 1, 'shard-1', 5);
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
