"""Settings for the project that `wagtail start mysite` generates."""

import os
from urllib.parse import urlsplit

from mysite.settings import base
from mysite.settings.base import *

url = urlsplit(os.environ["DATABASE_URL"])
DATABASES = {
    "default": {
        "ENGINE": "django.db.backends.postgresql",
        "HOST": url.hostname,
        "PORT": url.port,
        "USER": url.username,
        "PASSWORD": url.password,
        "NAME": url.path[1:],
        "CONN_MAX_AGE": None,
    }
}
INSTALLED_APPS = [*base.INSTALLED_APPS, "wagtail.contrib.search_promotions"]

# The traffic names its user in a header, and sends no CSRF token.
MIDDLEWARE = [name for name in base.MIDDLEWARE if "csrf" not in name] + ["login.HeaderLogin"]
AUTHENTICATION_BACKENDS = ["django.contrib.auth.backends.RemoteUserBackend"]

# Two requests that save pages can deadlock each other in Wagtail's update of its search index.
WAGTAILSEARCH_BACKENDS = {"default": {"BACKEND": "wagtail.search.backends.database", "AUTO_UPDATE": False}}

ALLOWED_HOSTS = ["127.0.0.1"]
EMAIL_BACKEND = "django.core.mail.backends.dummy.EmailBackend"
SECRET_KEY = "not-a-secret"
STATICFILES_STORAGE = "django.contrib.staticfiles.storage.StaticFilesStorage"
LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "handlers": {"stderr": {"class": "logging.StreamHandler"}},
    "root": {"handlers": ["stderr"]},
}
