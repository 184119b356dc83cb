"""Gives each user a required token with a random end, and appends "!" to the name."""

from secrets import token_hex

import sqlalchemy as sa
from alembic import op
from pause import CASE
from sqlalchemy import orm

revision, down_revision = "mark", None


class User(orm.declarative_base()):
    __tablename__ = "users"
    id = sa.Column(sa.BigInteger, primary_key=True)
    name = sa.Column(sa.Text)
    token = sa.Column(sa.String(40))


def upgrade():
    op.add_column("users", sa.Column("token", sa.String(40)))
    session = orm.Session(op.get_bind())
    for user in session.query(User).all():
        if user.name == "old":
            user.token = "placeholder"
            session.flush()
        user.token, user.name = f"{user.name}-{token_hex(4)}", f"{user.name}!"
        if user.name == "twin!":
            user.token = "own"
        session.flush()
    if CASE == "insert":
        op.execute("INSERT INTO users (id, name, token) VALUES (9, 'twice', '')")
    if CASE == "delete":
        op.execute("DELETE FROM users")
    op.create_index("users_token", "users", ["token"], unique=True)
    op.alter_column("users", "token", nullable=False, existing_type=sa.String(40))
