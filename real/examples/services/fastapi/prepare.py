"""Creates the tables, one item and one unpaid order."""

from stores import Base, Item, Order, engine, sessions

Base.metadata.create_all(engine)
with sessions.begin() as db:
    db.add_all([Item(id=1, cents=500), Order(id=1, cents=1500)])
