CREATE TABLE `lockstep_kept_52_users_fax_b264d358` (
  `lockstep_row` bigint(20) NOT NULL,
  `lockstep_cause` varchar(32) DEFAULT NULL,
  `id` bigint(20) DEFAULT NULL,
  `fax` text DEFAULT NULL,
  PRIMARY KEY (`lockstep_row`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
INSERT INTO lockstep_kept_52_users_fax_b264d358 VALUES (1, NULL, 1, '123');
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
INSERT INTO lockstep_ledger VALUES (1, '65ce320cddb574fb45c196f120230e1b38687d6f3bacf9f5e0b9e8a18854bd15', 'already applied', 'executed', 'forward', 15, NULL, 0, 0, 0, 1799422554758);
INSERT INTO lockstep_ledger VALUES (2, 'a1071fa74d1f079fd17279af4aaa3eea1691971b5c46653682ab41b34c884711', 'create orders', 'executed', 'forward', 20, NULL, 0, 0, 0, 1799422555278);
INSERT INTO lockstep_ledger VALUES (3, '5e8fecfc0998e28f0ba24e655094efcb05c487db9105c8e573b555429dce95c3', 'add users.handle', 'executed', 'forward', 23, NULL, 0, 0, 0, 1799422555953);
INSERT INTO lockstep_ledger VALUES (4, '681fa40cd99bfac5a609df3a05b27cba44da5a08f286bdb7cd8cface3320e3f1', 'wait until all clients write users.handle', 'executed', 'forward', 25, NULL, 0, 0, 0, 1799422556238);
INSERT INTO lockstep_ledger VALUES (5, 'ff963ce8f351db4305ec8021c867dc4b73164c239b593cdcb4efebf0a54f2a06', 'backfill users.handle', 'executed', 'forward', 27, '[]', 20, 20, 1, 1799422556399);
INSERT INTO lockstep_ledger VALUES (6, 'f9e842dd0b8404c371bc362ee392a89aaa8e9720fb47687f3b047034ac72e700', 'create view names', 'executed', 'forward', 30, NULL, 0, 0, 0, 1799422556642);
INSERT INTO lockstep_ledger VALUES (7, 'a35077eddb25b133bf61975957a1a5ef9cc6e439b91d60a3bc4bd02347036b06', 'add tax', 'executed', 'forward', 33, NULL, 0, 0, 0, 1799422556832);
INSERT INTO lockstep_ledger VALUES (8, 'b93c480da3789284091e02eec106edeb79ac2fe5a3cf0b0f474da233e2261223', 'fill tax', 'executed', 'forward', 35, '[]', 3, 3, 2, 1799422556998);
INSERT INTO lockstep_ledger VALUES (9, '79b3beebd7de009bce73e8798227f3604d5e096de89b3b532e578ea83a5a9d5d', 'check tax', 'executed', 'forward', 37, NULL, 0, 0, 0, 1799422557160);
INSERT INTO lockstep_ledger VALUES (10, 'c047eb7538b05aee344f340aae16f2cbee3b1e3172bf484605347541fe7dadf4', 'run visits as written', 'executed', 'forward', 41, NULL, 0, 0, 0, 1799422562168);
INSERT INTO lockstep_ledger VALUES (11, 'ba6f9415cd310b6304cb72ce7bca69343c55ad1a90212958d4f0aa06818095f5', 'run job recount', 'executed', 'forward', 46, NULL, 0, 0, 0, 1799422562727);
INSERT INTO lockstep_ledger VALUES (12, '3bb169ceefc39f1c5d8c3516e5b2507f9817f0bfaa8a90d85005f53f16e1460d', 'undo run job recount', 'executed', 'forward', 50, NULL, 0, 0, 0, 1799422563001);
INSERT INTO lockstep_ledger VALUES (13, 'af030bbbd59eb46ff5ea23b79e35ab6d81c236a075bbb8d1a24938b778208f84', 'add users.fax', 'executed', 'forward', 53, NULL, 0, 0, 0, 1799422563648);
INSERT INTO lockstep_ledger VALUES (14, 'a13dbe4ec9958f10db41520501fb5cb5c64845f8a0de738649a535e13849291d', 'undo add users.fax', 'executed', 'forward', 56, NULL, 0, 0, 0, 1799422564017);
INSERT INTO lockstep_ledger VALUES (15, '025e33455cccf84a29bd694a12d673e9fdba4cc811872cefe3e4736050765eaa', 'add a second user 1', 'reverted', 'revert', 64, NULL, 0, 0, 0, 1799422564612);
INSERT INTO lockstep_ledger VALUES (16, 'dcd84381d452a275b6575664287b864ea027072296a2dcadbe693f1dca73f5da', 'add a second user 1', 'reverted', 'revert', 69, NULL, 0, 0, 0, 1799422565130);
INSERT INTO lockstep_ledger VALUES (17, 'df05a947d95ca98cd37f22b0aa062139a30ad5529bef865f0a61376b49f5fca4', 'add users.email', 'executed', 'forward', 86, NULL, 0, 0, 0, 1799422567372);
INSERT INTO lockstep_ledger VALUES (18, '2b963f00e0452a6682a76a249188ab2816d6a3199f13c876597d69a241675d88', 'create notes', 'executed', 'forward', 89, NULL, 0, 0, 0, 1799422567585);
INSERT INTO lockstep_ledger VALUES (19, '565c16b410771cbe98e00877fe8b658e7511d391ddee6d1236d3c788fb01f74a', 'backfill users.email', 'executed', 'forward', 92, '[]', 20, 20, 1, 1799422567758);
INSERT INTO lockstep_ledger VALUES (20, 'ed570d10a1c73c2785d96b52455399d84db97c65be0c084b786132ea25668f08', 'verify the backfill of users.email', 'executed', 'forward', 95, NULL, 0, 0, 0, 1799422567922);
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
INSERT INTO lockstep_meta VALUES (1, 1, 'f3a9fb9b-ea1e-4822-9903-184729c56631', '7df4f43e-6124-4f9d-8aaa-9a09681c048a', 1, 'shard-1', 4);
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
