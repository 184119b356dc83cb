-- A new source row is copied before the drop, although its parent has got the fallback already.
-- late rows: repeat
CREATE TABLE users (id int PRIMARY KEY, name text);
CREATE TABLE profiles (user_id int PRIMARY KEY, nick text);
INSERT INTO users VALUES (1, 'a'), (2, 'b');
INSERT INTO profiles VALUES (1, 'first');
-- file
ALTER TABLE users ADD handle text;
UPDATE users SET handle = nick FROM profiles WHERE user_id = users.id;
UPDATE users SET handle = name WHERE handle IS NULL;
ALTER TABLE profiles DROP nick;
-- both releases
INSERT INTO profiles VALUES (2, 'second');
-- nowhere
SELECT 1 WHERE (SELECT string_agg(handle, ' ' ORDER BY id) FROM users) <> 'first second';
