from uuid import uuid4

from django.db import models


class Event(models.Model):
    sold = models.IntegerField(default=0)
    capacity = models.IntegerField()


class Ticket(models.Model):
    event = models.ForeignKey(Event, on_delete=models.CASCADE)
    code = models.UUIDField(default=uuid4)
    created_at = models.DateTimeField(auto_now_add=True)


class Seat(models.Model):
    holder = models.TextField(blank=True)


class Wallet(models.Model):
    cents = models.IntegerField()


class TopUp(models.Model):
    idempotency_key = models.TextField(unique=True)
    cents = models.IntegerField()


class Subscriber(models.Model):
    email = models.EmailField(unique=True)


class WaitingListEntry(models.Model):
    email = models.EmailField()


class OutboxMessage(models.Model):
    """A message that another process sends after the transaction has committed."""

    topic = models.TextField()
    payload = models.JSONField()
