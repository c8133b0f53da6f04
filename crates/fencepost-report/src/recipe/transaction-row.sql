BEGIN; SELECT state FROM orders WHERE id = :id FOR UPDATE;
UPDATE orders SET state = :state WHERE id = :id;
COMMIT;  -- releases the lock
-- All on one connection. If it breaks before COMMIT, start over on another.
