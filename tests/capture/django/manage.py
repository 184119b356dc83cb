"""A Django project whose only setting of note is the database from DATABASE_URL. MIGRATIONS says how many it has.

With TENANTS, each customer has a schema. APP names another application than `shop`. OTHER_URL adds a second database.
"""

import os
import sys

import dj_database_url
import django
import pymysql
from django.conf import settings
from django.core.management import execute_from_command_line
from django.db.migrations.loader import MigrationLoader

APP = os.environ.get("APP", "shop")

pymysql.install_as_MySQLdb()
settings.configure(
    DATABASES={"default": dj_database_url.config()},
    INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", APP],
)
if "OTHER_URL" in os.environ:
    settings.DATABASES["other"] = dj_database_url.config("OTHER_URL")
if "TENANTS" in os.environ:
    settings.DATABASES["default"]["ENGINE"] = "django_tenants.postgresql_backend"
    settings.DATABASE_ROUTERS = ["django_tenants.routers.TenantSyncRouter"]
    settings.TENANT_MODEL = "customers.Tenant"
    settings.TENANT_APPS = settings.INSTALLED_APPS
    settings.SHARED_APPS = ["django_tenants", "customers", "django.contrib.contenttypes", "django.contrib.auth"]
    settings.INSTALLED_APPS = [*settings.SHARED_APPS, APP]
django.setup()
load_all = MigrationLoader.load_disk


def load_release(loader):
    load_all(loader)
    last = int(os.environ["MIGRATIONS"])
    for app, name in list(loader.disk_migrations):
        if app in (APP, "customers") and int(name[:4]) > last:
            del loader.disk_migrations[app, name]


MigrationLoader.load_disk = load_release
execute_from_command_line(sys.argv)
