from django.db import models


class Workshop(models.Model):
    places = models.IntegerField()
    review_count = models.IntegerField(default=0)
    rating = models.FloatField(null=True)
    updated_at = models.DateTimeField(auto_now=True)


class Registration(models.Model):
    workshop = models.ForeignKey(Workshop, on_delete=models.CASCADE)
    name = models.TextField()
    waiting = models.BooleanField(default=False)
    deleted_at = models.DateTimeField(null=True)


class Review(models.Model):
    workshop = models.ForeignKey(Workshop, on_delete=models.CASCADE)
    author = models.TextField()
    stars = models.IntegerField()
    updated_at = models.DateTimeField(auto_now=True)

    class Meta:
        constraints = [models.UniqueConstraint(fields=["workshop", "author"], name="one_review_each")]
