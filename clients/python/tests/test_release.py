import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from cluster import ADMIN_TOKEN, Cluster
from lockstep import CallError, Release


def release(cluster: Cluster, app: str) -> Release:
    return Release(endpoints=cluster.endpoints, token=ADMIN_TOKEN, app=app, version="1")


def test_a_release_is_planned_submitted_and_awaited(cluster: Cluster, tmp_path: Path) -> None:
    (tmp_path / "0001_notes").mkdir()
    (tmp_path / "0001_notes/up.sql").write_bytes(b"\xef\xbb\xbfCREATE TABLE notes (id integer PRIMARY KEY);\r\n")
    notes = release(cluster, "notes")
    plan = notes.plan(tmp_path)
    assert (plan.problems, plan.pending_files, plan.is_rehearsed) == ([], ["0001_notes"], True)

    change = notes.submit(plan)
    notes.wait(120)
    assert (notes.check(), notes.submit(plan)) == ([], change)
    with closing(sqlite3.connect(cluster.directory / "shard-2/shard.db")) as database:
        assert database.execute("SELECT count(*) FROM notes").fetchone() == (0,)
    # The command line computes the same hash.
    cluster.run("release", "prepare", "notes", "1", str(tmp_path), "--yes")
    notes.deployed()
    cluster.run("release", "retire", "notes", "1", "--reason", "the test is over")


def test_a_plan_with_a_problem_is_not_submitted(cluster: Cluster, tmp_path: Path) -> None:
    (tmp_path / "0001_wrong.sql").write_text("\nALTER TABLE nothing ADD COLUMN a text;")
    wrong = release(cluster, "wrong")
    plan = wrong.plan(tmp_path)
    assert [(problem.file, problem.line) for problem in plan.problems] == [("0001_wrong.sql", 2)]
    with pytest.raises(CallError) as caught:
        wrong.submit(plan)
    assert caught.value.reason == "PLAN_REFUSED"


def test_a_file_that_cannot_be_planned_may_run_as_written(cluster: Cluster, tmp_path: Path) -> None:
    (tmp_path / "0001_scratch.sql").write_text("CREATE TEMPORARY VIEW scratch AS SELECT 1 AS id;")
    scratch = release(cluster, "scratch")
    assert len(scratch.plan(tmp_path).problems) == 1
    plan = scratch.plan(tmp_path, as_written=True)
    assert (list(plan.problems), [decision.code for decision in plan.decisions]) == ([], ["as_written"])


@pytest.mark.parametrize("target", ["../outside.sql", ".token"])
def test_a_link_must_stay_within_the_folder(cluster: Cluster, tmp_path: Path, target: str) -> None:
    folder = tmp_path / "migrations"
    folder.mkdir()
    (folder / target).write_text("secret")
    (folder / "0001_a.sql").symlink_to(target)
    with pytest.raises(ValueError, match="is a link"):
        release(cluster, "links").plan(folder)


def test_a_folder_from_windows_is_read(cluster: Cluster, tmp_path: Path) -> None:
    (tmp_path / "0001_wide.SQL").write_text("CREATE TABLE wide (id integer PRIMARY KEY);", encoding="utf-16")
    plan = release(cluster, "windows").plan(tmp_path)
    assert (list(plan.problems), list(plan.pending_files)) == ([], ["0001_wide"])
