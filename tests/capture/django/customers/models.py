from django.db import models
from django_tenants.models import TenantMixin


class Tenant(TenantMixin):
    id = models.AutoField(primary_key=True)
    paid_until = models.DateField(null=True)
