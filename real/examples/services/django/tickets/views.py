"""A ticket office. Each view runs in one transaction, which commits after the view has returned."""

import json
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from django.core.cache import cache
from django.db import OperationalError, transaction
from django.db.models import F
from django.http import HttpRequest, HttpResponse, JsonResponse
from django_redis import get_redis_connection
from psycopg2.errors import LockNotAvailable
from redis.exceptions import LockNotOwnedError

from .models import Event, OutboxMessage, Seat, Subscriber, Ticket, TopUp, WaitingListEntry, Wallet


@contextmanager
def locked(name: str) -> Iterator[None]:
    with suppress(LockNotOwnedError), get_redis_connection().lock(f"lock:{name}", timeout=10):
        yield


def refuse(reason: str) -> HttpResponse:
    return JsonResponse({"error": reason}, status=409)


def issue_ticket(event: Event) -> HttpResponse:
    return JsonResponse({"ticket": Ticket.objects.create(event=event).code}, status=201)


def sell(event: Event) -> HttpResponse:
    if event.sold >= event.capacity:
        return refuse("sold out")
    event.sold += 1
    event.save()
    return issue_ticket(event)


def move_money(source: Wallet, target: Wallet, cents: int) -> HttpResponse:
    if source.cents < cents:
        return refuse("not enough money")
    source.cents -= cents
    target.cents += cents
    source.save()
    target.save()
    return JsonResponse({"moved": cents})


# Correct views


def conditional_update(request: HttpRequest, event_id: int) -> HttpResponse:
    if not Event.objects.filter(pk=event_id, sold__lt=F("capacity")).update(sold=F("sold") + 1):
        return refuse("sold out")
    return issue_ticket(Event.objects.get(pk=event_id))


def lock_and_for_update(request: HttpRequest, event_id: int) -> HttpResponse:
    """The Redis lock ends too early, but the row stays locked until the commit."""
    with locked(f"event:{event_id}"):
        return sell(Event.objects.select_for_update().get(pk=event_id))


def nowait(request: HttpRequest, event_id: int) -> HttpResponse:
    try:
        with transaction.atomic():
            event = Event.objects.select_for_update(nowait=True).get(pk=event_id)
    except OperationalError as error:
        if isinstance(error.__cause__, LockNotAvailable):
            return refuse("busy")
        raise
    return sell(event)


def skip_locked(request: HttpRequest, holder: str) -> HttpResponse:
    seat = Seat.objects.select_for_update(skip_locked=True).filter(holder="").first()
    if seat is None:
        return refuse("no free seat")
    seat.holder = holder
    seat.save()
    return JsonResponse({"seat": seat.pk})


def subscribe(request: HttpRequest) -> HttpResponse:
    """`get_or_create` is safe here, because the address is unique."""
    subscriber, created = Subscriber.objects.get_or_create(email=request.POST["email"])
    if created:
        OutboxMessage.objects.create(topic="welcome", payload={"email": subscriber.email})
    return JsonResponse({"subscriber": subscriber.pk}, status=201 if created else 200)


def top_up(request: HttpRequest, wallet_id: int) -> HttpResponse:
    """A repeated request gets the same answer as the first, and adds no money."""
    key, cents = request.headers["Idempotency-Key"], json.loads(request.body)["cents"]
    payment, created = TopUp.objects.get_or_create(idempotency_key=key, defaults={"cents": cents})
    if created:
        Wallet.objects.filter(pk=wallet_id).update(cents=F("cents") + cents)
    return JsonResponse({"added": payment.cents})


def ordered_transfer(request: HttpRequest, source: int, target: int, cents: int) -> HttpResponse:
    rows = Wallet.objects.select_for_update().filter(pk__in=[source, target]).order_by("pk")
    wallets = {wallet.pk: wallet for wallet in rows}
    return move_money(wallets[source], wallets[target], cents)


# Broken views


def release_before_commit(request: HttpRequest, event_id: int) -> HttpResponse:
    """The view releases the lock, and only then does `ATOMIC_REQUESTS` commit."""
    with locked(f"event:{event_id}"):
        return sell(Event.objects.get(pk=event_id))


@transaction.non_atomic_requests
def get_then_set(request: HttpRequest, event_id: int) -> HttpResponse:
    """Both copies can see that the key is missing before either sets it."""
    key = f"lock:event:{event_id}"
    if cache.get(key):
        return refuse("busy")
    cache.set(key, True, timeout=10)
    try:
        with transaction.atomic():
            return sell(Event.objects.get(pk=event_id))
    finally:
        cache.delete(key)


def join_waiting_list(request: HttpRequest) -> HttpResponse:
    """`get_or_create` can create two rows here, because the address is not unique."""
    _, created = WaitingListEntry.objects.get_or_create(email=request.POST["email"])
    return HttpResponse(status=201 if created else 200)


def unordered_transfer(request: HttpRequest, source: int, target: int, cents: int) -> HttpResponse:
    """Two transfers in opposite directions lock the wallets in opposite orders."""
    wallets = Wallet.objects.select_for_update()
    return move_money(wallets.get(pk=source), wallets.get(pk=target), cents)
