"""A Django application. Serves one request for each line of input, and prints "ok" or the error."""

import os
import sys

import django
from django.conf import settings
from django.db import DatabaseError, models, transaction

settings.configure(DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}})
django.setup()


class Person(models.Model):
    name = models.TextField()

    class Meta:
        app_label = "shop"
        db_table = "people"


for _ in sys.stdin:
    try:
        with transaction.atomic():
            assert Person.objects.get(id=Person.objects.create(name="Django").id).name == "Django"
        print("ok", flush=True)
    except DatabaseError as error:
        print(repr(error), flush=True)
