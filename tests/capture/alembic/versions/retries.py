import sqlalchemy as sa
from alembic import op

revision = "retries"
down_revision = "runs"


def upgrade():
    connection = op.get_bind()
    try:
        with connection.begin_nested():
            op.create_table("abandoned", sa.Column("id", sa.Integer))
            op.drop_table("missing")
    except sa.exc.ProgrammingError:
        connection.execute(sa.text("INSERT INTO runs (id, a) VALUES (:id, :a)"), {"id": 1, "a": "two\nlines"})
