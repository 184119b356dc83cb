from django.db import migrations


def fill(apps, _editor):
    apps.get_model("shop", "Customer").objects.update(note="it's $1 \\ 🛒")
    customers = apps.get_model("contenttypes", "ContentType").objects.get_or_create(app_label="shop", model="customer")[0]
    apps.get_model("auth", "Permission").objects.create(content_type=customers, codename="call_customer", name="Can call")


class Migration(migrations.Migration):
    dependencies = (("shop", "0002_orders"), ("auth", "0012_alter_user_first_name_max_length"))
    operations = (
        migrations.RunPython(fill),
    )
