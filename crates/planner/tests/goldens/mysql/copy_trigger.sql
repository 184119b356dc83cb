CREATE TABLE audit (what varchar(60));
CREATE TABLE users (id int NOT NULL, name varchar(20), PRIMARY KEY (id)) DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
CREATE TRIGGER shout BEFORE INSERT ON users FOR EACH ROW SET NEW.name = upper(NEW.name);
CREATE TRIGGER note AFTER UPDATE ON users FOR EACH ROW BEGIN INSERT INTO audit VALUES (concat(OLD.name, ' became ', NEW.name)); END;
INSERT INTO users VALUES (1, 'ann'), (2, 'ben');
-- change
ALTER TABLE users MODIFY id bigint NOT NULL;
