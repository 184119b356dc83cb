"""What differs between the applications."""

from abc import ABC, abstractmethod


class Application(ABC):
    name: str
    #: The versions of the two releases.
    old: str
    new: str
    #: The codes for `release prepare --allow`.
    hazards: tuple[str, ...]
    #: Queries for the framework's records of its migrations, without ids and times.
    bookkeeping: tuple[str, ...]
    #: Queries for the records that a rollback keeps.
    kept_bookkeeping: tuple[str, ...] = ()
    #: Whether the old release refuses to start on the new schema.
    checks_schema_version = False
    #: Further flags of `init`.
    init_options: tuple[str, ...] = ()
    #: Further lines under `[project]` in lockstep.toml.
    project_keys: str = ""
    #: The lines of a diff by which a rollback leaves another schema than before.
    stays_after_rollback: tuple[str, ...] = ()

    def __init__(self, folder, postgres):
        self.folder, self.postgres = folder, postgres

    @abstractmethod
    def install(self, version):
        """Installs a release."""

    @abstractmethod
    def set_up(self, url):
        """Gives an empty database the old release's schema and first rows."""

    @abstractmethod
    def migrate_command(self, version, url):
        """Returns the application's own migrate command."""

    @abstractmethod
    def serve_command(self, version, url, port):
        """Returns the command of a web server for one database."""

    @abstractmethod
    def write(self, client, text):
        """Stores a record with this unique text, and returns its key."""

    @abstractmethod
    def verify(self, client, key, text):
        """Reads a record that either release has written, and checks its values."""

    def build(self, version, url):
        """Completes a release, given a database that has exactly its schema."""

    def decide(self, migrations):
        """Edits the captured files of data migrations."""

    def verify_migrated_rows(self, database):
        """Checks the effect of the data migrations."""
