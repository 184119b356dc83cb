from django.db import migrations


def lower(apps, _editor):
    for customer in apps.get_model("shop", "Customer").objects.all():
        customer.mail = customer.mail.lower()
        customer.save()


class Migration(migrations.Migration):
    dependencies = (("shop", "0003_notes"),)
    operations = (
        migrations.RunPython(lower),
    )
