from django.db import migrations, models


class Migration(migrations.Migration):
    operations = (
        migrations.CreateModel(
            "Tenant",
            [("id", models.AutoField(primary_key=True)), ("schema_name", models.CharField(max_length=63))],
        ),
    )
