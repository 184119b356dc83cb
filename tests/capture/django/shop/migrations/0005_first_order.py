from django.db import migrations


def order(apps, _editor):
    customer = apps.get_model("shop", "Customer").objects.create(mail="shop@example.org")
    apps.get_model("shop", "Order").objects.create(customer=customer)


class Migration(migrations.Migration):
    dependencies = (("shop", "0004_lower"),)
    operations = (
        migrations.RunPython(order),
    )
