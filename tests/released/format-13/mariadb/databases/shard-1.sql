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
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1798517835550);
INSERT INTO lockstep_ledger VALUES (2, '7c8a5787c028a3799ba3ed69988a29b6c256dc8173d3d5d21bdb52e1539e86d6', 'create orders', 'executed', 'forward', 19, NULL, 0, 0, 0, 1798517836194);
INSERT INTO lockstep_ledger VALUES (3, 'c76176344394c74a55ea4f4594f7e68f52a5759764687905f1102eafafbb1a1f', 'add users.handle', 'executed', 'forward', 22, NULL, 0, 0, 0, 1798517836798);
INSERT INTO lockstep_ledger VALUES (4, '30ba302642009b783ae0843f2ae23cf3d8cd866d23600071de24606f88beffe5', 'write users.handle', 'executed', 'forward', 24, NULL, 0, 0, 0, 1798517836998);
INSERT INTO lockstep_ledger VALUES (5, '90892856accf73ba63fc3f653530dbbc044eaf674db3064d887d93dd1196b769', 'fill users.handle', 'executed', 'forward', 26, '[]', 20, 20, 1, 1798517837222);
INSERT INTO lockstep_ledger VALUES (6, '2abfd61330ef44d41c722be3da94b8150b84795d4ae9329eddc87477ed8e84e0', 'view names', 'executed', 'forward', 29, NULL, 0, 0, 0, 1798517837594);
INSERT INTO lockstep_ledger VALUES (7, 'a1b452275de0450a3e515bc926e0d52022122f7d8e332e9e35c92493d5d85edd', 'add tax', 'executed', 'forward', 32, NULL, 0, 0, 0, 1798517837937);
INSERT INTO lockstep_ledger VALUES (8, '94aa89ffb5c95cbcd797f77b58db952745179d4dab66586d55de52425f24d9e8', 'fill tax', 'executed', 'forward', 34, '[]', 3, 3, 2, 1798517838230);
INSERT INTO lockstep_ledger VALUES (9, '9dd8d5f9f544bdcad4f254f3691b7637c57a3ac26d7f50710b2804056a04c51a', 'check tax', 'executed', 'forward', 36, NULL, 0, 0, 0, 1798517838529);
INSERT INTO lockstep_ledger VALUES (10, 'e0a81335fdff64134bc9882fac42c276991302c44202616d95fbf17e50d60793', 'job recount', 'executed', 'forward', 39, NULL, 0, 0, 0, 1798517839584);
INSERT INTO lockstep_ledger VALUES (11, '93016ebc1cca838ceef1cc53444aa727ba47eb3b58dfce33b7448ede4c4e9f21', 'undo job recount', 'executed', 'forward', 43, NULL, 0, 0, 0, 1798517840536);
INSERT INTO lockstep_ledger VALUES (12, '3968ee6fcc68593d2527075dc0109b8955a459fd15707d5de5774d04f5472bb3', 'add users.fax', 'executed', 'forward', 46, NULL, 0, 0, 0, 1798517841459);
INSERT INTO lockstep_ledger VALUES (13, '2fe696de067d52385af3c1a9242e31e2a3c474ce7a7c5a03fe529df4aefe7948', 'undo add users.fax', 'executed', 'forward', 49, NULL, 0, 0, 0, 1798517842291);
INSERT INTO lockstep_ledger VALUES (14, 'c845a88851d23638942eeb8c742b5d41ab83fef37fb084838d755fd9b090d964', 'add a second user 1', 'reverted', 'revert', 57, NULL, 0, 0, 0, 1798517843620);
INSERT INTO lockstep_ledger VALUES (15, 'f1e87424ca8f1367cc37f5c0475503d08520b2bb3f73a48ff516ee671ca6be36', 'add a second user 1', 'reverted', 'revert', 62, NULL, 0, 0, 0, 1798517844626);
INSERT INTO lockstep_ledger VALUES (16, '22adcb919e902ded665a81ea29496142296f575b553be90cfedecdba76b0b22d', 'add users.email', 'executed', 'forward', 79, NULL, 0, 0, 0, 1798517850280);
INSERT INTO lockstep_ledger VALUES (17, 'a2b221ff12530485fb861750f8adfd536b4c0f0b096a39d2b39b60f84dc0ef65', 'create notes', 'executed', 'forward', 82, NULL, 0, 0, 0, 1798517850880);
INSERT INTO lockstep_ledger VALUES (18, '06d42a8f46fd2ddf4fc93eeff97586a600438a2dbfcf7e3fcd3daea7fa9e9fd1', 'fill users.email', 'executed', 'forward', 85, '[]', 20, 20, 1, 1798517851210);
INSERT INTO lockstep_ledger VALUES (19, 'eed51fae1996baf0fd1ce64cdb668e9fd18ae5bdf991b628ee725b444e867f52', 'compare users.email', 'executed', 'forward', 88, NULL, 0, 0, 0, 1798517851725);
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
INSERT INTO lockstep_meta VALUES (1, 1, '34350a66-ae01-479b-abdf-84746852d44d', '07f28724-425b-45c4-9a01-8732d62ec824', 1, 'shard-1', 5);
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
