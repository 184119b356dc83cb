-- A unique column is renamed, and its constraint is dropped and added under the new name.
CREATE TABLE account (id int PRIMARY KEY, mail text NOT NULL CONSTRAINT account_mail_unique UNIQUE);
INSERT INTO account VALUES (1, 'a');
-- file
ALTER TABLE account RENAME COLUMN mail TO email;
ALTER TABLE account DROP CONSTRAINT account_mail_unique;
ALTER TABLE account ADD CONSTRAINT account_email_unique UNIQUE (email);
-- both releases
INSERT INTO account (id, email) VALUES (2, 'a') ON CONFLICT (email) DO NOTHING;
INSERT INTO account (id, mail) VALUES (2, 'a') ON CONFLICT (mail) DO NOTHING;
-- nowhere
SELECT id FROM account WHERE id = 2;
