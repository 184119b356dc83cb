from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("notes", "0001_initial"),)
    operations = (
        migrations.RenameField("Note", "title", "heading"),
        migrations.AddField("Note", "stars", models.IntegerField(default=3)),
        migrations.CreateModel("Folder", [("id", models.AutoField(primary_key=True)), ("name", models.CharField(max_length=80))]),
        migrations.RunSQL("INSERT INTO notes_folder (name) VALUES ('inbox')"),
    )
