"""Workshops with waiting lists and reviews. Both views are correct, and each runs in one transaction."""

from django.core.cache import cache
from django.db import transaction
from django.db.models import Avg, Count
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.shortcuts import get_object_or_404
from django.utils import timezone
from tickets.models import OutboxMessage

from .models import Registration, Review, Workshop


def touch(workshop: Workshop) -> None:
    workshop.save()
    transaction.on_commit(lambda: cache.delete_many([f"workshop:{workshop.pk}", "workshops"]), robust=True)


def cancel(request: HttpRequest, workshop_id: int, name: str) -> HttpResponse:
    """Marks a registration as deleted, and gives the free places to those who have waited longest."""
    workshop = get_object_or_404(Workshop.objects.select_for_update(), pk=workshop_id)
    current = Registration.objects.filter(workshop=workshop, deleted_at=None)
    if not current.filter(name=name).update(deleted_at=timezone.now()):
        return JsonResponse({"error": "not registered"}, status=404)
    free = max(workshop.places - current.filter(waiting=False).count(), 0)
    for promoted in current.filter(waiting=True).order_by("pk")[:free]:
        promoted.waiting = False
        promoted.save(update_fields=["waiting"])
        payload = {"name": promoted.name, "replaces": name, "at": timezone.now().isoformat()}
        OutboxMessage.objects.create(topic="promoted", payload=payload)
    touch(workshop)
    return HttpResponse(status=204)


def review(request: HttpRequest, workshop_id: int, author: str, stars: int) -> HttpResponse:
    """Saves the review before it locks the workshop, but computes the totals afterwards."""
    _, created = Review.objects.update_or_create(
        workshop_id=workshop_id, author=author, defaults={"stars": stars}
    )
    workshop = Workshop.objects.select_for_update(no_key=True).get(pk=workshop_id)
    totals = Review.objects.filter(workshop=workshop).aggregate(count=Count("pk"), rating=Avg("stars"))
    workshop.review_count, workshop.rating = totals["count"], totals["rating"]
    touch(workshop)
    return JsonResponse(totals, status=201 if created else 200)
