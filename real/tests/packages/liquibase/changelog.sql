--liquibase formatted sql

--changeset shop:1
CREATE TABLE accounts (name text PRIMARY KEY, credit integer NOT NULL);
INSERT INTO accounts VALUES ('ann', 10);

--changeset shop:2
UPDATE accounts SET credit = credit * 100;
