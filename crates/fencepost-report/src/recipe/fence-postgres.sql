ALTER TABLE orders ADD fence bigint NOT NULL DEFAULT 0;  -- once
UPDATE orders SET fence = :token  -- the first read; commit it at once
 WHERE id = :id AND fence < :token RETURNING state;
UPDATE orders SET state = :state WHERE id = :id AND fence = :token;
-- No row changed, in either: you have lost the lock. Take it again.
