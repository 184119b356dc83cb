"""Each case appends "!" to the names, and pauses after its first UPDATE."""

from django.db import connection, connections, migrations, transaction
from django.db.models import F, Max, Value
from django.db.models.functions import Concat, Lower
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


def atomic_with_join(users):
    save(users.select_related("group"))


def atomic_with_expression(users):
    expression(users)


def atomic_with_commit(users):
    first, *rest = users
    first.name += "!"
    first.save()
    connection.connection.commit()
    pause()
    save(rest)


def atomic_after_insert(users):
    users.create(id=4, name="once")
    save(users.exclude(name="once"))


def atomic_reading_elsewhere(users):
    save(users.using(other()), using="default")


def atomic_writing_elsewhere(users):
    save(users, using=other())


def join(users):
    save(users.select_related("group"))


def iterator(users):
    save(users.iterator())


def save_twice(users):
    users = list(users)
    save(users)
    save(users)


def read_twice(users):
    stale = list(users)
    save(stale[:1])
    list(users.all())
    save(stale[1:])


def lock_each(users):
    for user in users.only("pk"):
        with transaction.atomic():
            locked = users.select_for_update().get(pk=user.pk)
            locked.name += "!"
            locked.save()
        pause()


def bulk(users):
    rows = list(users)
    for batch in (rows[:1], rows[1:]):
        for user in batch:
            user.name += "!"
        users.bulk_update(batch, ["name"])
        pause()


def keys_only(users):
    users.aggregate(Max("pk"))
    for key in users.values_list("pk", flat=True):
        users.filter(pk=key).update(name=Concat(F("name"), Value("!"), output_field=users.model.name.field))
        pause()


def filtered(users):
    for key in users.filter(name__in="abc").values_list("pk", flat=True):
        users.filter(pk=key).update(name="x")
        pause()


def filtered_again(users):
    filtered(users.filter(name__in="abc"))


def filtered_by_null(users):
    for key in users.filter(mail=None).values_list("pk", flat=True):
        users.filter(pk=key).update(mail="x")
        pause()


def expression(users):
    for key, name in users.values_list("pk", Lower("name")):
        users.filter(pk=key).update(name=f"{name}!")
        pause()


def copy(users, source="name"):
    for key, name in users.values_list("pk", source):
        users.filter(pk=key).update(mail=name)
        pause()


def copy_expression(users):
    copy(users, Lower("name"))


def delete(users):
    for user in users.exclude(name="a"):
        user.delete()
        pause()


def atomic_delete(users):
    delete(users)


def upsert(users):
    key = None if connection.vendor == "mysql" else ["id"]
    users.bulk_create(list(users), update_conflicts=True, update_fields=["name"], unique_fields=key)


def driver_read(users):
    cursor = connection.connection.cursor()
    cursor.execute("SELECT name FROM users WHERE id = 3")
    [(name,)] = cursor.fetchall()
    pause()
    users.filter(pk=3).update(name=f"{name}!")


def run(apps, _editor):
    globals()[CASE](apps.get_model("shop", "User").objects.all())


class Migration(migrations.Migration):
    atomic = CASE.startswith("atomic")
    dependencies = (("shop", "0001_initial"),)
    operations = (migrations.RunPython(run),)
