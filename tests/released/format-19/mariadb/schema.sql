-- Everything that introspection reads or normalises. `{database}` stands for the database's own name, which it leaves out.

-- The defaults differ from release to release.
ALTER DATABASE CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci;
SET NAMES utf8mb4 COLLATE utf8mb4_general_ci;

CREATE TABLE customers (
    id bigint unsigned NOT NULL AUTO_INCREMENT PRIMARY KEY,
    `Full Name` varchar(80) COLLATE utf8mb4_bin NOT NULL DEFAULT 'it''s \\ größe' COMMENT 'no part of the schema',
    legacy varchar(20) CHARACTER SET utf8 COLLATE utf8_general_ci DEFAULT NULL,
    smile varchar(10) DEFAULT '🙂?',
    question varchar(10) DEFAULT 'why?',
    empty_text char(3) DEFAULT '',
    bytes varbinary(4) DEFAULT 0xFF0041,
    flags bit(4) DEFAULT b'101',
    state enum('new', 'it''s old') DEFAULT 'new',
    rights set('read', 'write') DEFAULT 'read,write',
    price decimal(10, 2) DEFAULT 1.5 CHECK (price >= 0),
    mark varchar(10) CHECK (mark <> '🙂'),
    doubled int DEFAULT (1 + 1),
    greeting varchar(20) DEFAULT (concat('it''s', ' ok')),
    changed timestamp(3) NULL DEFAULT CURRENT_TIMESTAMP(3) ON UPDATE CURRENT_TIMESTAMP(3),
    hidden int DEFAULT 0 INVISIBLE,
    profile json,
    story text,
    gross decimal(12, 2) AS (price * 1.2) STORED,
    decorated varchar(30) AS (concat(mark, '🙂''')) VIRTUAL,
    UNIQUE KEY by_name (`Full Name`(20), price DESC),
    FULLTEXT KEY by_story (story),
    CONSTRAINT in_range CHECK ((price < 100) OR (doubled > 1)),
    CONSTRAINT polite CHECK (question <> 'it''s 🙂?')
) AUTO_INCREMENT = 500 ROW_FORMAT = DYNAMIC STATS_PERSISTENT = 1 COMMENT 'no part of the schema';

CREATE TABLE orders (
    customer bigint unsigned NOT NULL,
    number int NOT NULL,
    referrer bigint unsigned,
    PRIMARY KEY (customer, number DESC),
    CONSTRAINT of_customer FOREIGN KEY (customer) REFERENCES customers (id) ON DELETE CASCADE ON UPDATE RESTRICT,
    CONSTRAINT of_referrer FOREIGN KEY (referrer) REFERENCES customers (id) ON DELETE NO ACTION ON UPDATE SET NULL
) CHARACTER SET utf8 COLLATE utf8_unicode_ci;

CREATE TABLE items (
    customer bigint unsigned,
    number int,
    CONSTRAINT of_order FOREIGN KEY (customer, number) REFERENCES orders (customer, number)
) CHARACTER SET latin1 COLLATE latin1_swedish_ci;

CREATE TABLE cache (id int, value int, KEY by_hash (id) USING HASH, KEY by_tree (value) USING BTREE) ENGINE = MEMORY;
CREATE TABLE log (line varchar(200)) ENGINE = MyISAM;
CREATE TABLE events (id int NOT NULL PRIMARY KEY)
    PARTITION BY RANGE (id) (PARTITION low VALUES LESS THAN (1000), PARTITION rest VALUES LESS THAN MAXVALUE);

CREATE VIEW buyers AS SELECT c.id, o.number FROM customers c JOIN `{database}`.orders o ON o.customer = c.id;
CREATE ALGORITHM = MERGE SQL SECURITY INVOKER VIEW cheap AS SELECT id FROM customers WHERE price < 5 WITH CHECK OPTION;

CREATE FUNCTION twice(value varchar(10) CHARACTER SET utf8 COLLATE utf8_bin) RETURNS int DETERMINISTIC
    RETURN /* a comment */ 2   *   length(value);
CREATE PROCEDURE tidy(IN days int, OUT amount int) SQL SECURITY INVOKER
BEGIN
    -- a comment
    SELECT count(*) INTO amount FROM `{database}`.log WHERE line <> 'it\'s';
END;

CREATE EVENT from_now ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM log;
CREATE EVENT from_then ON SCHEDULE EVERY 1 WEEK STARTS '2020-01-01 03:00:00' ON COMPLETION PRESERVE DO DO 1;

CREATE TRIGGER second BEFORE INSERT ON customers FOR EACH ROW SET NEW.mark = 'a\nb\'c';
CREATE TRIGGER first BEFORE INSERT ON customers FOR EACH ROW PRECEDES second
BEGIN
    # a comment
    INSERT INTO `{database}`.log VALUES (NEW.id);
END;
-- Named as Lockstep's are: it has no place in the order.
CREATE TRIGGER lockstep_sync BEFORE INSERT ON customers FOR EACH ROW FOLLOWS first SET NEW.hidden = 1;

SET NAMES latin1;
CREATE TRIGGER in_latin1 BEFORE UPDATE ON items FOR EACH ROW SET @seen = concat(_utf8mb4'é', N'ü');
SET NAMES utf8mb4 COLLATE utf8mb4_general_ci;

SET sql_mode = 'ANSI_QUOTES,NO_BACKSLASH_ESCAPES';
CREATE TRIGGER in_other_mode AFTER DELETE ON orders FOR EACH ROW INSERT INTO "log" VALUES ('a\b');
CREATE PROCEDURE in_other_mode() SELECT "line" FROM "log";
SET sql_mode = DEFAULT;

-- MariaDB only.
CREATE SEQUENCE tickets START WITH 10 INCREMENT BY 2 MAXVALUE 1000 CACHE 5 CYCLE;
CREATE TABLE history (
    id bigint DEFAULT nextval(tickets),
    noise int WITHOUT SYSTEM VERSIONING,
    address inet6,
    KEY unused (noise) IGNORED
) WITH SYSTEM VERSIONING;
CREATE TABLE places (spot point NOT NULL, description text, SPATIAL KEY by_spot (spot), UNIQUE KEY long_key (description));
