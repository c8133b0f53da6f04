"""Creates the portal's tables, two users, one login and the last reward."""

from portal import Base, Reward, User, log_in
from stores import engine, sessions

Base.metadata.create_all(engine)
with sessions.begin() as db:
    db.add_all([User(id=1, name="Ann"), User(id=2, name="Bob"), Reward(id=1, points=300, remaining=1)])
    db.flush()
    log_in(db, db.get_one(User, 1), "laptop")
