CREATE TABLE accounts (name varchar(30) PRIMARY KEY, credit integer NOT NULL);
