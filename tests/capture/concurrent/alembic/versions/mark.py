"""Each case appends "!" to the names, and pauses after its first UPDATE."""

from contextlib import nullcontext
from pathlib import Path

import sqlalchemy as sa
from alembic import op
from pause import CASE, pause
from sqlalchemy import orm

revision, down_revision = "mark", None

UPDATE = sa.text("UPDATE users SET name = :name WHERE id = :key")
UNION = "SELECT id, name FROM users WHERE id = 1 UNION SELECT id, name FROM users WHERE id > 1 ORDER BY id"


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


def atomic_with_join(connection):
    write(connection, read(connection, "SELECT a.id, a.name FROM users a LEFT JOIN users b ON b.id = -a.id ORDER BY 1"))


def atomic_with_expression(connection):
    write(connection, read(connection, UNION))


def atomic_reading_late(connection):
    """It pauses in its second run, between the start of the transaction and the read."""
    if Path("started").exists():
        pause()
    Path("started").touch()
    atomic_with_expression(connection)


def atomic_with_commit(connection):
    for row in read(connection):
        connection.execute(UPDATE, row)
        connection.connection.commit()
        pause()


def atomic_in_two_passes(connection):
    connection.execute(UPDATE, read(connection))
    connection.connection.commit()
    save(connection)


def atomic_reading_elsewhere(connection):
    with connection.engine.connect() as other:
        rows = read(other)
    write(connection, rows)


def atomic_writing_elsewhere(connection):
    with connection.engine.connect().execution_options(isolation_level="AUTOCOMMIT") as other:
        write(other, read(connection))


def join(connection):
    atomic_with_join(connection)


def save_twice(connection):
    with orm.Session(connection) as session:
        for user in session.query(User).order_by(User.id).all() * 2:
            user.name += "!"
            session.flush()
            pause()


def read_twice(connection):
    stale = read(connection)
    write(connection, stale[:1])
    read(connection)
    write(connection, stale[1:])


def lock_each(connection):
    for row in read(connection, "SELECT id, id FROM users ORDER BY id"):
        connection.execute(sa.text("BEGIN"))
        connection.execute(UPDATE, read(connection, f"SELECT id, name FROM users WHERE id = {row['key']} FOR UPDATE"))
        connection.execute(sa.text("COMMIT"))
        pause()


def bulk(connection):
    rows = read(connection)
    write(connection, [rows[:1], rows[1:]])


def keys_only(connection):
    for key in connection.scalars(sa.select(User.id).order_by(User.id)).all():
        connection.execute(sa.update(User).where(User.id == key).values(name=User.name + "!"))
        pause()


def filtered(connection, column="name", condition="name IN ('a', 'b', 'c')", again="1 = 1"):
    for key in connection.scalars(sa.text(f"SELECT id FROM users WHERE {condition} ORDER BY id")).all():
        connection.execute(sa.text(f"UPDATE users SET {column} = 'x' WHERE id = {key} AND {again}"))
        pause()


def filtered_again(connection):
    filtered(connection, again="name IN ('a', 'b', 'c')")


def filtered_by_null(connection):
    filtered(connection, "mail", "mail IS NULL")


def expression(connection):
    write(connection, read(connection, UNION))


def copy(connection, source="name"):
    for row in read(connection, f"SELECT id, {source} FROM users ORDER BY id"):
        connection.execute(sa.text("UPDATE users SET mail = :name WHERE id = :key"), row)
        pause()


def copy_expression(connection):
    copy(connection, "lower(name)")


def upsert(connection):
    sql = "REPLACE INTO users (id, name) VALUES (:key, :name)"
    if connection.dialect.name == "postgresql":
        sql = "INSERT INTO users (id, name) VALUES (:key, :name) ON CONFLICT (id) DO UPDATE SET name = excluded.name"
    connection.execute(sa.text(sql), read(connection))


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


def write_late(connection, rows):
    """It pauses before its first UPDATE."""
    pause()
    write(connection, rows)


def view(connection):
    write_late(connection, read(connection, "SELECT id, name FROM user_names ORDER BY id"))


def atomic_view(connection):
    write(connection, read(connection, "SELECT id, name FROM user_names ORDER BY id"))


def function(connection):
    write_late(connection, read(connection, "SELECT 3, name_of(3)"))


def function_write(connection):
    rows = read(connection)
    pause()
    connection.execute(sa.text("SELECT set_name(3, :name)"), rows[-1])


def returning(connection):
    write_late(connection, read(connection, "UPDATE users SET mail = 'x' RETURNING id, name"))


def stale_after_lock(connection):
    stale = read(connection)
    pause()
    read(connection, "SELECT id, name FROM users FOR UPDATE")
    write(connection, stale)


def driver_read(connection):
    cursor = connection.connection.cursor()
    cursor.execute("SELECT id, name FROM users")
    write_late(connection, [{"key": key, "name": f"{name}!"} for key, name in cursor.fetchall()])


def driver_write(connection):
    name = read(connection)[-1]["name"]
    pause()
    connection.connection.cursor().execute(f"UPDATE users SET name = '{name}' WHERE id = 3")


def join_filter(connection):
    write_late(connection, read(connection, "SELECT a.id, b.id FROM users a JOIN users b ON b.id = a.id AND a.name = 'c'"))


def having(connection):
    write_late(connection, read(connection, "SELECT id, id FROM users GROUP BY id HAVING max(name) = 'c'"))


def from_parent(connection):
    for row in read(connection, "SELECT id, title FROM teams ORDER BY id"):
        connection.execute(sa.text("UPDATE users SET mail = :name, label = 'x' WHERE id = :key"), row)
        pause()


def atomic_from_parent(connection):
    from_parent(connection)


def subquery(connection):
    read(connection, "SELECT id, title FROM teams")
    pause()
    connection.execute(sa.text("UPDATE users SET name = (SELECT title FROM teams WHERE id = 1) WHERE id < 3"))


def upgrade():
    with nullcontext() if CASE.startswith("atomic") else op.get_context().autocommit_block():
        globals()[CASE](op.get_bind())
