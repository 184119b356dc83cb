-- Once the new type has the column's name, clients write what only that can hold. A rollback then does not begin, and they go on.
-- no way back: values of visits.hits
-- hazard: accepts values that do not fit int(11) only after the swap
CREATE TABLE visits (id INT AUTO_INCREMENT PRIMARY KEY, hits INT NOT NULL, note TEXT);
INSERT INTO visits (hits) VALUES (1), (2);
-- change
ALTER TABLE visits MODIFY hits BIGINT NOT NULL;
-- kept
INSERT INTO visits (hits) VALUES (5000000000);
UPDATE visits SET hits = hits + 6000000000 WHERE id = 1;
UPDATE visits SET note = 'seen';
UPDATE visits SET hits = 7 WHERE id = 2;
