"""Searches for the race in the `no-lock` handler with frontrun, for `cargo xtask bench --only try`.

Start it with `frontrun python race_with_frontrun.py`. `DATABASE_URL` must name an empty database.
"""

from importlib import import_module

# Only the benchmark installs frontrun.
import frontrun  # type: ignore[import-not-found]
from app import no_lock
from sqlalchemy import delete, update
from stores import Item, Sale, engine, sessions


def reset() -> None:
    # frontrun observes only the connections that are opened during its search.
    engine.dispose()
    with sessions.begin() as db:
        db.execute(delete(Sale))
        db.execute(update(Item).values(sold=0))


def buy(_: None) -> None:
    no_lock(1)


def both_are_counted(_: None) -> bool:
    with sessions() as db:
        sold = db.get_one(Item, 1).sold
        if sold == 1 and db.query(Sale).count() == 2:
            print("BROKEN: 2 sales, but 1 is counted", flush=True)
    return sold == 2


import_module("prepare")
result = frontrun.explore(
    setup=reset,
    workers=buy,
    count=2,
    invariant=both_are_counted,
    reproduce_on_failure=0,
    total_timeout=20,
    # This warning is about ids that the database assigns, but the handler chooses the id of a sale.
    warn_nondeterministic_sql=False,
)
print(result.explanation or result.inconclusive_reason or f"no race in {result.num_explored} runs")
