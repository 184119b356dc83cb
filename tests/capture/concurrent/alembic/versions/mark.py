"""Each case appends "!" to the names, and pauses after its first UPDATE."""

from contextlib import nullcontext
from pathlib import Path

import sqlalchemy as sa
from alembic import op
from pause import CASE, pause
from sqlalchemy import orm

revision, down_revision = "mark", None

UPDATE = sa.text("UPDATE users SET name = :name WHERE id = :key")


class User(orm.declarative_base()):
    __tablename__ = "users"
    id = sa.Column(sa.BigInteger, primary_key=True)
    name = sa.Column(sa.Text)


def read(connection, query="SELECT id, name FROM users ORDER BY id"):
    return [{"key": key, "name": f"{name}!"} for key, name in connection.execute(sa.text(query))]


def write(connection, rows):
    for row in rows:
        connection.execute(UPDATE, row)
        pause()


def save(connection):
    write(connection, read(connection))


def atomic(connection):
    save(connection)


def atomic_upsert(connection):
    first, *rest = read(connection)
    upsert(connection, [first])
    pause()
    write(connection, rest)


def atomic_reading_late(connection):
    """It pauses in its second run, between the start of the transaction and the read."""
    if Path("started").exists():
        pause()
    Path("started").touch()
    atomic_upsert(connection)


def atomic_with_commit(connection):
    for row in read(connection):
        connection.execute(UPDATE, row)
        connection.connection.commit()
        pause()


def atomic_writing_elsewhere(connection):
    with connection.engine.connect().execution_options(isolation_level="AUTOCOMMIT") as other:
        write(other, read(connection))


def save_twice(connection):
    with orm.Session(connection) as session:
        for user in session.query(User).order_by(User.id).all() * 2:
            user.name += "!"
            session.flush()
            pause()


def target_read_late(connection):
    count = connection.scalar(sa.text("SELECT count(*) FROM users"))
    pause()
    connection.execute(UPDATE, read(connection)[-1] | {"name": str(count)})


def one_by_one(connection, update=UPDATE):
    for key in range(1, 5):
        for row in read(connection, f"SELECT id, name FROM users WHERE id = {key}"):
            connection.execute(update, row | {"old": row["name"][:-1]})
        pause()


def compared(connection):
    one_by_one(connection, sa.text("UPDATE users SET name = :name WHERE id = :key AND name = :old"))


def until_done(connection):
    while rows := read(connection, "SELECT id, name FROM users WHERE right(name, 1) <> '!' ORDER BY id"):
        write(connection, rows)


def atomic_after_insert(connection):
    connection.execute(sa.text("INSERT INTO users (id, name) VALUES (4, 'once')"))
    save(connection)


def bulk(connection):
    rows = read(connection)
    write(connection, [rows[:1], rows[1:]])


def relative(connection):
    for row in read(connection):
        connection.execute(sa.text("UPDATE users SET group_id = group_id + 1 WHERE id = :key"), row)
        pause()


def upsert(connection, rows=None):
    sql = "REPLACE INTO users (id, name) VALUES (:key, :name)"
    if connection.dialect.name == "postgresql":
        sql = "INSERT INTO users (id, name) VALUES (:key, :name) ON CONFLICT (id) DO UPDATE SET name = excluded.name"
    connection.execute(sa.text(sql), rows or read(connection))


def gap(connection):
    """It pauses between the runner's check of the last row and the UPDATE."""
    execute = connection.dialect.do_execute

    def pause_and_execute(cursor, sql, parameters, context):
        if "c!" in str(parameters):
            pause()
        execute(cursor, sql, parameters, context)

    connection.dialect.do_execute = pause_and_execute
    for row in read(connection):
        connection.execute(UPDATE, row)


def view(connection):
    write(connection, read(connection, "SELECT id, name FROM user_names ORDER BY id"))


def function_write(connection):
    rows = read(connection)
    pause()
    connection.execute(sa.text("SELECT set_name(3, :name)"), rows[-1])


def driver_write(connection):
    name = read(connection)[-1]["name"]
    pause()
    connection.connection.cursor().execute(f"UPDATE users SET name = '{name}' WHERE id = 3")


def upgrade():
    with nullcontext() if CASE.startswith("atomic") else op.get_context().autocommit_block():
        globals()[CASE](op.get_bind())
