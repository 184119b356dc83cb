-- A count of other rows is computed once. A value that a client writes afterwards stays.
-- writes before: update public.cards
CREATE TABLE cards (board int, id int, rank int, PRIMARY KEY (board, id));
INSERT INTO cards VALUES (1, 1, 0), (1, 2, NULL), (1, 3, 0), (2, 1, 0);
-- file
-- lockstep: irreversible
UPDATE cards AS c SET rank = (SELECT count(*) FROM cards o WHERE o.board = c.board AND o.id <= c.id);
-- both releases
DELETE FROM cards WHERE board = 1 AND id = 1;
UPDATE cards SET rank = 9 WHERE id = 3;
-- nowhere
SELECT 1 WHERE (SELECT string_agg(rank::text, ' ' ORDER BY board, id) FROM cards) IS DISTINCT FROM '2 9 1';
