"""A Procrastinate task. Run as a script, this file creates the tables and defers it."""

import time

from procrastinate import App, PsycopgConnector

app = App(connector=PsycopgConnector(conninfo="postgres://postgres@localhost/postgres"))


@app.task(name="charge")
def charge(order: int) -> None:
    print(f"start order {order}")
    time.sleep(2)
    print(f"charged order {order}")


if __name__ == "__main__":
    with app.open():
        app.schema_manager.apply_schema()
        charge.defer(order=1)
