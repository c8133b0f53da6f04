CREATE TABLE accounts (name text PRIMARY KEY, credit integer NOT NULL);
