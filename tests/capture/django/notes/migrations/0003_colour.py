from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("notes", "0002_heading"),)
    operations = (migrations.AddField("Folder", "colour", models.CharField(max_length=20, default="red")),)
