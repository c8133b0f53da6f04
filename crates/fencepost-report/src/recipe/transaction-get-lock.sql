SELECT GET_LOCK('orders', 60);  -- go on only if this returns 1
BEGIN; SELECT state FROM orders WHERE id = :id;
UPDATE orders SET state = :state WHERE id = :id;
COMMIT; SELECT RELEASE_LOCK('orders');
-- All on one connection. If it breaks before COMMIT, start over on another.
