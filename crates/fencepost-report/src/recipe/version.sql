ALTER TABLE orders ADD version bigint NOT NULL DEFAULT 0;  -- once
SELECT state, version FROM orders WHERE id = :id;
UPDATE orders SET state = :state, version = version + 1
 WHERE id = :id AND version = :version;
-- No row changed: somebody else has written.
-- Roll back, then read again and redo the work.
