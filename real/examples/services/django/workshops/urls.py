from django.urls import path

from . import views

urlpatterns = [
    path("workshops/<int:workshop_id>/cancel/<name>", views.cancel),
    path("workshops/<int:workshop_id>/reviews/<author>/<int:stars>", views.review),
]
