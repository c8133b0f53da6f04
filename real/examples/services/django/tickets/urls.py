from django.urls import path

from . import views

urlpatterns = [
    path("events/<int:event_id>/conditional-update", views.conditional_update),
    path("events/<int:event_id>/lock-and-for-update", views.lock_and_for_update),
    path("events/<int:event_id>/nowait", views.nowait),
    path("events/<int:event_id>/release-before-commit", views.release_before_commit),
    path("events/<int:event_id>/get-then-set", views.get_then_set),
    path("seats/skip-locked/<holder>", views.skip_locked),
    path("subscribers", views.subscribe),
    path("waiting-list", views.join_waiting_list),
    path("wallets/<int:wallet_id>/top-up", views.top_up),
    path("wallets/<int:source>/ordered-transfer/<int:target>/<int:cents>", views.ordered_transfer),
    path("wallets/<int:source>/unordered-transfer/<int:target>/<int:cents>", views.unordered_transfer),
]
