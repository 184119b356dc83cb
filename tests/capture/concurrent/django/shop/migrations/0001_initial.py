from django.db import migrations, models

# The table already exists. No dependency names the application of `auth.Group`, as happens with swappable models.
USER = migrations.CreateModel(
    "User",
    [
        ("id", models.BigIntegerField(primary_key=True)),
        ("name", models.TextField()),
        ("mail", models.TextField(null=True)),
        ("is_active", models.BooleanField(null=True)),
        ("settings", models.JSONField(null=True)),
        ("seen_at", models.DateTimeField(null=True)),
        ("updated_at", models.DateTimeField(auto_now=True, null=True)),
        ("order", models.IntegerField(null=True)),
        ("group", models.ForeignKey("auth.Group", models.CASCADE, null=True)),
    ],
    options={"db_table": "users", "ordering": ["id"]},
)


class Migration(migrations.Migration):
    operations = (migrations.SeparateDatabaseAndState(state_operations=[USER]),)
