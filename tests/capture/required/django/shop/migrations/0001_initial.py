from django.db import migrations, models

# The table already exists.
USER = migrations.CreateModel(
    "User",
    [("id", models.BigIntegerField(primary_key=True)), ("name", models.TextField()), ("mail", models.TextField(null=True))],
    options={"db_table": "users", "ordering": ["id"]},
)


class Migration(migrations.Migration):
    operations = (migrations.SeparateDatabaseAndState(state_operations=[USER]),)
