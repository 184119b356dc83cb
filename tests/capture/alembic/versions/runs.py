import sqlalchemy as sa
from alembic import op

revision = "runs"
down_revision = None


def upgrade():
    columns = [sa.Column(name, sa.Text, index=True) for name in ("a", "b", "c", "d", "e")]
    op.create_table("runs", sa.Column("id", sa.Integer, primary_key=True), *columns)
