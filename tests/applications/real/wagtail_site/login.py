from django.contrib.auth.middleware import RemoteUserMiddleware


class HeaderLogin(RemoteUserMiddleware):
    header = "HTTP_X_USER"
