ALTER TABLE orders ADD fence bigint NOT NULL DEFAULT 0,
                   ADD version bigint NOT NULL DEFAULT 0;  -- once
-- The first read stores the token. Commit that at once.
UPDATE orders SET fence = :token WHERE id = :id AND fence < :token;
SELECT state FROM orders WHERE id = :id AND fence = :token;
UPDATE orders SET state = :state, version = version + 1
 WHERE id = :id AND fence = :token;
-- No row, in any of the three: you have lost the lock. Take it again.
