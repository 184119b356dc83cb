-- Statistics over expressions, partial indexes and checks go on with the new type.
-- since: 14

CREATE TABLE goods (id int PRIMARY KEY, price int CHECK (price >= 0), tax int);
CREATE STATISTICS goods_sum ON (price + tax) FROM goods;
CREATE STATISTICS goods_both (ndistinct, mcv) ON price, tax FROM goods;
ALTER STATISTICS goods_both SET STATISTICS 50;
CREATE INDEX goods_dear ON goods (tax) WHERE price > 100;
CREATE INDEX goods_total ON goods ((price * 2));
INSERT INTO goods VALUES (1, 2, 5), (2, 200, 7), (3, NULL, 1);

-- change
ALTER TABLE goods ALTER COLUMN price TYPE bigint;

-- meanwhile
UPDATE goods SET price = 300 WHERE id = 1;

-- nowhere
SELECT 1 WHERE (SELECT stxstattarget FROM pg_statistic_ext WHERE stxname = 'goods_both') <> 50;
SELECT 1 WHERE (SELECT count(*) FROM pg_statistic_ext) <> 2;
