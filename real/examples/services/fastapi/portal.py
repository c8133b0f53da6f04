"""The customers' portal: logins, profiles and rewards. `cases.toml` says which handlers are correct."""

import json
import secrets
from datetime import UTC, datetime
from hashlib import sha256

from sqlalchemy import DateTime, ForeignKey, func, select, update
from sqlalchemy.dialects.postgresql import JSONB
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column
from stores import redis, sessions

from fastapi import BackgroundTasks, FastAPI, HTTPException, Response

app = FastAPI()

MAX_LOGINS = 2


class Base(DeclarativeBase):
    pass


class User(Base):
    __tablename__ = "users"
    id: Mapped[int] = mapped_column(primary_key=True)
    name: Mapped[str]
    points: Mapped[int] = mapped_column(default=500)
    revision: Mapped[int] = mapped_column(default=1)
    devices: Mapped[dict[str, str]] = mapped_column(JSONB, default=dict)


class Login(Base):
    __tablename__ = "logins"
    id: Mapped[int] = mapped_column(primary_key=True)
    user_id: Mapped[int] = mapped_column(ForeignKey("users.id"))
    device: Mapped[str]
    token_hash: Mapped[str] = mapped_column(unique=True)
    revoked_at: Mapped[datetime | None] = mapped_column(DateTime(timezone=True))


class Reward(Base):
    __tablename__ = "rewards"
    id: Mapped[int] = mapped_column(primary_key=True)
    points: Mapped[int]
    remaining: Mapped[int]


class Activity(Base):
    __tablename__ = "activities"
    id: Mapped[int] = mapped_column(primary_key=True)
    user_id: Mapped[int]
    text: Mapped[str]
    created_at: Mapped[datetime] = mapped_column(server_default=func.now())


def record(user_id: int, text: str) -> None:
    with sessions.begin() as db:
        db.add(Activity(user_id=user_id, text=text))


def log_in(db: Session, user: User, device: str) -> str:
    """Returns a new token, and revokes the oldest logins beyond the limit."""
    token, now = secrets.token_urlsafe(), datetime.now(UTC)
    active = select(Login).where(Login.user_id == user.id, Login.revoked_at.is_(None))
    for old in db.scalars(active.order_by(Login.id.desc()).offset(MAX_LOGINS - 1)):
        old.revoked_at = now
    db.add(Login(user_id=user.id, device=device, token_hash=sha256(token.encode()).hexdigest()))
    user.devices = {**user.devices, device: now.isoformat()}
    return token


def add_points(db: Session, user_id: int, points: int, reason: str) -> None:
    change = update(User).where(User.id == user_id, User.points + points >= 0)
    if db.scalar(change.values(points=User.points + points).returning(User.id)) is None:
        raise HTTPException(402, "not enough points")
    db.add(Activity(user_id=user_id, text=f"{points:+} points: {reason}"))


# Correct handlers


@app.post("/users/{user_id}/login", status_code=204)
def login(user_id: int, device: str, response: Response, later: BackgroundTasks) -> None:
    with sessions.begin() as db:
        token = log_in(db, db.get_one(User, user_id, with_for_update=True), device)
    response.set_cookie("token", token, httponly=True)
    later.add_task(record, user_id, f"logged in on {device}")


@app.get("/users/{user_id}/profile")
def profile(user_id: int) -> Response:
    """The key names the revision, so a slow reader can only fill an entry that nobody asks for again."""
    with sessions() as db:
        user = db.get_one(User, user_id)
    key = f"profile:{user_id}:r{user.revision}"
    page = redis.get(key)
    if page is None:
        page = json.dumps({"name": user.name, "initial": user.name[:1]})
        redis.set(key, page, ex=600)
    return Response(page, media_type="application/json")


@app.put("/users/{user_id}/name")
def rename(user_id: int, name: str) -> dict[str, int]:
    change = update(User).where(User.id == user_id).values(name=name, revision=User.revision + 1)
    with sessions.begin() as db:
        revision = db.scalars(change.returning(User.revision)).one()
    redis.delete(f"profile:{user_id}:r{revision - 1}")
    return {"revision": revision}


@app.post("/users/{user_id}/rewards/{reward_id}", status_code=201)
def redeem(user_id: int, reward_id: int) -> dict[str, int]:
    """Takes the points first, and gives them back if the reward has run out."""
    with sessions.begin() as db:
        price = db.get_one(Reward, reward_id).points
        add_points(db, user_id, -price, f"reward {reward_id}")
    take = update(Reward).where(Reward.id == reward_id, Reward.remaining > 0)
    with sessions.begin() as db:
        if db.scalar(take.values(remaining=Reward.remaining - 1).returning(Reward.id)):
            db.add(Activity(user_id=user_id, text=f"got reward {reward_id}"))
            return {"spent": price}
    with sessions.begin() as db:
        add_points(db, user_id, price, f"reward {reward_id} has run out")
    raise HTTPException(409, "the reward has run out")


# Broken handlers


@app.post("/users/{user_id}/quick-login", status_code=204)
def quick_login(user_id: int, device: str, response: Response, later: BackgroundTasks) -> None:
    """Without the row lock, three logins stay active and one device is forgotten."""
    with sessions.begin() as db:
        token = log_in(db, db.get_one(User, user_id), device)
    response.set_cookie("token", token, httponly=True)
    later.add_task(record, user_id, f"logged in on {device}")
