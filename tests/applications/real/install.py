"""Installs the applications under target/applications/. Nothing else on the machine changes."""

import sys
import tempfile
from pathlib import Path

from processes import run

HERE = Path(__file__).resolve().parent
TARGET = HERE.parents[2] / "target" / "applications"


def install_from_pypi(name):
    """Makes the virtual environment TARGET/NAME from requirements/NAME.txt."""
    python = TARGET / name / "bin" / "python"
    if not python.with_name("pip").exists():
        run(sys.executable, "-m", "venv", TARGET / name)
    run(python, "-m", "pip", "install", "--no-compile", "--no-deps", "--requirement", HERE / "requirements" / f"{name}.txt")


def unpack_from_debian(root, *packages):
    """Unpacks packages and their missing dependencies into `root`, without running their installation scripts."""
    if root.exists():
        return
    with tempfile.TemporaryDirectory(dir=TARGET) as temporary:
        downloads = Path(temporary)
        (downloads / "partial").mkdir()
        options = ["-o", f"Dir::Cache::archives={downloads}", "-o", "Debug::NoLocking=true"]
        run("apt-get", "install", "--download-only", "--reinstall", "--yes", "--no-install-recommends", *options, *packages)
        for package in downloads.glob("*.deb"):
            run("dpkg", "--extract", package, downloads / "root")
        (downloads / "root").rename(root)
