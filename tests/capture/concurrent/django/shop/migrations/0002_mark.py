"""Each case appends "!" to the names, and pauses after its first UPDATE."""

from django.db import connection, connections, migrations
from django.db.models import F, QuerySet
from pause import CASE, pause


def save(users, **options):
    for user in users:
        user.name += "!"
        user.save(**options)
        pause()


def other():
    connections["other"] = connection.copy("other")
    return "other"


def atomic(users):
    save(users)


def atomic_upsert(users):
    first, *rest = users
    first.name += "!"
    upsert(users, [first])
    pause()
    save(rest)


def atomic_with_commit(users):
    first, *rest = users
    first.name += "!"
    first.save()
    connection.connection.commit()
    pause()
    save(rest)


def atomic_after_insert(users):
    users.create(id=4, name="once")
    save(users)


def atomic_writing_elsewhere(users):
    save(users, using=other())


def returning(users: QuerySet) -> None:
    """What `save` sends in Django 6 for a model with a generated field."""
    for user in users:
        with connection.cursor() as cursor:
            update = 'UPDATE "users" SET "name" = %s, "mail" = %s WHERE "users"."id" = %s RETURNING "users"."id"'
            cursor.execute(update, [f"{user.name}!", user.mail, user.pk])
            assert cursor.fetchall() == [(user.pk,)]
        pause()


def save_twice(users):
    users = list(users)
    save(users)
    save(users)


def target_read_late(users):
    count = users.count()
    pause()
    user = users.get(pk=3)
    user.name = str(count)
    user.save()


def one_by_one(users):
    for key in range(1, 5):
        save(users.filter(pk=key))


def compared(users):
    for key in range(1, 4):
        name = users.get(pk=key).name
        users.filter(pk=key, name=name).update(name=f"{name}!")
        pause()


def bulk(users):
    rows = list(users)
    for batch in (rows[:1], rows[1:]):
        for user in batch:
            user.name += "!"
        users.bulk_update(batch, ["name"])
        pause()


def relative(users):
    for key in users.values_list("pk", flat=True):
        users.filter(pk=key).update(group_id=F("group_id") + 1)
        pause()


def delete(users):
    for user in users.exclude(name="a"):
        user.delete()
        pause()


def atomic_delete(users):
    delete(users)


def upsert(users, rows=None):
    key = None if connection.vendor == "mysql" else ["id"]
    users.bulk_create(rows or list(users), update_conflicts=True, update_fields=["name"], unique_fields=key)


def driver_write(users):
    name = users.get(pk=3).name
    pause()
    connection.connection.cursor().execute(f"UPDATE users SET name = '{name}' WHERE id = 3")


def run(apps, _editor):
    globals()[CASE](apps.get_model("shop", "User").objects.all())


class Migration(migrations.Migration):
    atomic = CASE.startswith("atomic")
    dependencies = (("shop", "0001_initial"),)
    operations = (migrations.RunPython(run),)
