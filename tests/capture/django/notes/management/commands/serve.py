"""A release of the application. It signs a customer up every few seconds, and writes and reads notes in every tenant.

It prints a line for each event, with the time, and ends with its standard input.
"""

import itertools
import os
import sys
import threading
import time

from customers.models import Tenant
from django.core.management.base import BaseCommand
from django.db import DatabaseError, connection
from django.db.migrations.loader import MigrationLoader
from django_tenants.utils import schema_context

RELEASE = os.environ["MIGRATIONS"]
SIGN_UP_PAUSE = 3
REQUEST_PAUSE = 0.2


def say(event, tenant, detail):
    os.write(1, f"{time.time()} {RELEASE} {event} {tenant} {detail}\n".encode())


class Command(BaseCommand):
    def handle(self, **_options):
        self.models = MigrationLoader(None).project_state().apps
        self.numbers = itertools.count()
        self.stopped = threading.Event()
        threads = [threading.Thread(target=work) for work in (self.sign_up, self.serve)]
        for thread in threads:
            thread.start()
        sys.stdin.read()
        self.stopped.set()
        for thread in threads:
            thread.join()

    def sign_up(self):
        while not self.stopped.wait(SIGN_UP_PAUSE):
            tenant = f"t{RELEASE}_{next(self.numbers)}"
            Tenant(schema_name=tenant).create_schema(verbosity=0)
            say("built", tenant, "-")
            self.request(tenant)
            self.models.get_model("customers", "Tenant").objects.create(schema_name=tenant)

    def serve(self):
        while not self.stopped.wait(REQUEST_PAUSE):
            connection.set_schema_to_public()
            for tenant in list(self.models.get_model("customers", "Tenant").objects.values_list("schema_name", flat=True)):
                self.request(tenant)

    def request(self, tenant):
        field, text = "title" if RELEASE == "1" else "heading", f"{RELEASE}-{next(self.numbers)}"
        notes = self.models.get_model("notes", "Note").objects
        try:
            with schema_context(tenant):
                if RELEASE != "1":
                    self.models.get_model("notes", "Folder").objects.get()
                note = notes.create(**{field: text})
                say("wrote", tenant, text)
                if getattr(notes.get(id=note.id), field) != text:
                    say("misread", tenant, text)
        except DatabaseError as error:
            say("failed", tenant, str(error).splitlines()[0])
