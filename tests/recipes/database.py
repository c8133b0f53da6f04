"""Connects to PostgreSQL and MariaDB, and asks them about their sessions."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from contextlib import closing
from typing import Any

import psycopg2
import pymysql
from servers import wait_until


class Database(ABC):
    """One server. Its workers connect with one setting of autocommit."""

    product: str
    driver: Any
    own_id: str
    count_sessions: str
    end_session: str
    cancel_statement: str

    def __init__(self, port: int, autocommit: bool) -> None:
        self.port = port
        self.autocommit = autocommit
        self.name = f"{self.product}, autocommit {'on' if autocommit else 'off'}"
        self.admin = self.connect(autocommit=True)
        self.idle: list[Session] = []

    @abstractmethod
    def connect(self, autocommit: bool) -> Any: ...

    @abstractmethod
    def is_in_transaction(self, connection: Any) -> bool: ...

    @abstractmethod
    def has_waiter(self) -> bool:
        """Whether a statement is waiting for a lock."""

    def query(self, sql: str, *values: object) -> list[tuple[Any, ...]]:
        return query(self.admin, sql, values)

    def session(self) -> Session:
        return self.idle.pop() if self.idle else Session(self)

    def errors(self) -> dict[str, type[Exception]]:
        return {it: getattr(self.driver, it) for it in ("IntegrityError", "OperationalError")}


class Postgres(Database):
    product = "PostgreSQL"
    driver = psycopg2
    own_id = "SELECT pg_backend_pid()"
    count_sessions = "SELECT count(*) FROM pg_stat_get_activity(%s)"
    end_session = "SELECT pg_terminate_backend(%s)"
    cancel_statement = "SELECT pg_cancel_backend(%s)"

    def connect(self, autocommit: bool) -> Any:
        address = f"hostaddr=127.0.0.1 port={self.port} user=postgres dbname=postgres"
        connection = psycopg2.connect(address, sslmode="disable", gssencmode="disable")
        connection.autocommit = autocommit
        return connection

    def is_in_transaction(self, connection: Any) -> bool:
        return bool(connection.info.transaction_status != 0)

    def has_waiter(self) -> bool:
        return bool(self.query("SELECT 1 FROM pg_locks WHERE NOT granted"))


class Mariadb(Database):
    product = "MariaDB"
    driver = pymysql
    own_id = "SELECT CONNECTION_ID()"
    count_sessions = "SELECT count(*) FROM information_schema.processlist WHERE id = %s"
    end_session = "KILL %s"
    cancel_statement = "KILL QUERY %s"

    def connect(self, autocommit: bool) -> Any:
        return pymysql.connect(
            host="127.0.0.1",
            port=self.port,
            user="root",
            database="test",
            autocommit=autocommit,
            ssl_disabled=True,
        )

    def is_in_transaction(self, connection: Any) -> bool:
        return query(connection, "SELECT @@in_transaction") == [(1,)]

    def has_waiter(self) -> bool:
        [(_, for_rows)] = self.query("SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'")
        for_names = "SELECT 1 FROM information_schema.processlist WHERE state = 'User lock'"
        return for_rows != "0" or bool(self.query(for_names))


class Session:
    """A worker's connection. Opening one is slow, so those that survive a run are reused."""

    def __init__(self, database: Database) -> None:
        self.database = database
        self.connection = database.connect(database.autocommit)
        [(self.id,)] = query(self.connection, database.own_id)
        self.connection.rollback()
        self.has_ended = False

    def is_in_transaction(self) -> bool:
        return not self.has_ended and self.database.is_in_transaction(self.connection)

    def end(self) -> None:
        """Has the server drop the connection. The client finds out at its next statement."""
        if not self.has_ended:
            self.has_ended = True
            self.database.query(self.database.end_session, self.id)
            count = self.database.count_sessions
            wait_until(lambda: self.database.query(count, self.id) == [(0,)], "a session's end")

    def close(self) -> None:
        self.connection.close()

    def give_back(self) -> None:
        if self.has_ended:
            self.close()
        else:
            self.connection.rollback()
            if self.is_in_transaction():
                query(self.connection, "ROLLBACK")
            self.database.idle.append(self)


def query(connection: Any, sql: str, values: Sequence[object] = ()) -> list[tuple[Any, ...]]:
    with closing(connection.cursor()) as cursor:
        cursor.execute(sql, values or None)
        return list(cursor.fetchall()) if cursor.description else []
