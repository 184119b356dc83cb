revision = "merged"
down_revision = ("inspects", "retries")


def upgrade():
    pass
