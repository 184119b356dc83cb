-- A view shows a renamed column of a renamed table. The new release can use it at once.
CREATE TABLE person (id integer PRIMARY KEY, nick varchar(20), age integer);
INSERT INTO person VALUES (1, 'ann', 30), (2, 'bob', 12);
-- file
ALTER TABLE person RENAME COLUMN nick TO login;
ALTER TABLE person RENAME TO member;
CREATE VIEW adult AS SELECT id, login FROM member WHERE age >= 18 AND login IS NOT NULL;
-- file
CREATE INDEX member_login ON member (login);
-- both releases
INSERT INTO person (id, nick, age) VALUES (3, 'cy', 40);
INSERT INTO member (id, login, age) SELECT 4, max(login), 5 FROM adult;
-- nowhere
SELECT * FROM member WHERE login <> CASE id WHEN 1 THEN 'ann' WHEN 2 THEN 'bob' ELSE 'cy' END;
SELECT found FROM (SELECT count(login) AS found FROM adult) AS counted WHERE found <> 2;
