INSERT INTO plans VALUES ('free');
