import sqlalchemy as sa
from alembic import op

revision = "inspects"
down_revision = "runs"


def upgrade():
    if "state" not in [column["name"] for column in sa.inspect(op.get_bind()).get_columns("runs")]:
        op.add_column("runs", sa.Column("state", sa.Text))
