BEGIN ISOLATION LEVEL READ COMMITTED; SELECT pg_advisory_xact_lock(:id);
SELECT state FROM orders WHERE id = :id;
UPDATE orders SET state = :state WHERE id = :id;
COMMIT;  -- releases the lock
-- All on one connection. If it breaks before COMMIT, start over on another.
