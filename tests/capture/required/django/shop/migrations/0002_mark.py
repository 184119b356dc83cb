"""Gives each user a required token with a random end, and appends "!" to the name."""

from secrets import token_hex

from django.db import connection, migrations, models
from pause import CASE


def save_returning(user: models.Model) -> None:
    """What `save` does in Django 6 for a model with a generated field."""
    with connection.cursor() as cursor:
        cursor.execute("UPDATE users SET name = %s, token = %s WHERE id = %s RETURNING users.id", [user.name, user.token, user.pk])
        if cursor.fetchall() != [(user.pk,)]:
            user.save(force_insert=True)


def run(apps, _editor):
    users = apps.get_model("shop", "User").objects
    for user in users.all():
        if user.name == "old":
            users.filter(pk=user.pk).update(token="placeholder")
        user.token, user.name = f"{user.name}-{token_hex(4)}", f"{user.name}!"
        if user.name == "twin!":
            user.token = "own"
        save_returning(user) if CASE == "returning" else user.save()
    if CASE == "insert":
        users.create(id=9, name="twice", token=token_hex(4))
    if CASE == "delete":
        users.filter(pk=1).delete()


class Migration(migrations.Migration):
    dependencies = (("shop", "0001_initial"),)
    operations = (
        migrations.AddField("User", "token", models.CharField(max_length=40, null=True)),
        migrations.RunPython(run),
        migrations.AlterField("User", "token", models.CharField(max_length=40, unique=True)),
    )
