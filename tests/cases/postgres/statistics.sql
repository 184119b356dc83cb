-- Extended statistics stay (PostgreSQL keeps them).

CREATE TABLE goods (id int PRIMARY KEY, shop int, price int);
CREATE STATISTICS goods_stat (dependencies) ON shop, price FROM goods;
INSERT INTO goods VALUES (1, 2, 5);

-- change
ALTER TABLE goods ALTER COLUMN price TYPE bigint;

-- nowhere
SELECT 1 WHERE NOT EXISTS (SELECT FROM pg_statistic_ext WHERE stxname = 'goods_stat' AND stxkind = '{f}'
    AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = stxrelid AND attnum = ANY (stxkeys) ORDER BY 1) = '{price,shop}');

-- back
SELECT 1 WHERE NOT EXISTS (SELECT FROM pg_statistic_ext WHERE stxname = 'goods_stat' AND stxkind = '{f}'
    AND ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = stxrelid AND attnum = ANY (stxkeys) ORDER BY 1) = '{price,shop}');
