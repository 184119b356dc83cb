from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = ()
    operations = (
        migrations.CreateModel("Customer", [("id", models.AutoField(primary_key=True)), ("mail", models.CharField(max_length=80))]),
        migrations.CreateModel("Tag", [("id", models.AutoField(primary_key=True))], options={"db_table": "tags"}),
    )
