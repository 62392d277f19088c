"""Committed runs of the current schema have today's layout, and replay bit for bit.

A change that fails here also breaks the runs of users: see "Saved runs" in tests/README.md.
"""

import json
import shutil
import sqlite3
import tomllib
from contextlib import closing
from pathlib import Path

import pytest

import caps_runtime as caps
from conftest import Sandbox

SAVED = Path(__file__).parent / "saved_runs"
FAMILIES = sorted({file.stem for file in SAVED.glob("*.toml")} - {"base"})
*EARLIER, CURRENT = sorted(
    int(folder.name.removeprefix("schema-")) for folder in SAVED.glob("schema-*")
)


def longer(family):
    return "training.rounds=16" if family == "federated" else "training.steps=16"


def unpack(family, sandbox, schema=CURRENT):
    shutil.unpack_archive(SAVED / f"schema-{schema}/{family}.tar.xz", sandbox.path)
    return sandbox.path / "saved"


@pytest.fixture(scope="module", params=FAMILIES)
def family(request):
    return request.param


@pytest.fixture
def saved(family, sandbox):
    return unpack(family, sandbox)


@pytest.fixture(scope="module")
def fresh(family, tmp_path_factory):
    """A longer run of the same scenario, by this program."""
    sandbox = Sandbox(tmp_path_factory.mktemp(family))
    sandbox.train(SAVED / family, longer(family))
    return sandbox.path / "out"


def leaves(value, path=""):
    """Flattens nested tables and arrays into a dictionary by dotted path."""
    if not value or not isinstance(value, dict | list):
        return {path: value}
    items = value.items() if isinstance(value, dict) else enumerate(value)
    return {
        leaf_path: leaf
        for key, item in items
        for leaf_path, leaf in leaves(item, f"{path}.{key}").items()
    }


def versioned_layout(run):
    """Returns the tables, and the type of each metadata field, that the schema version covers.

    Messages and snapshots are omitted, because a replay checks them field by field.
    """
    with closing(sqlite3.connect(f"{(run / 'run.caps').as_uri()}?immutable=1", uri=True)) as file:
        tables = dict(file.execute("SELECT name, sql FROM sqlite_master"))
        meta = dict(file.execute("SELECT key, value FROM meta"))
    fields = {
        key: json.loads(text) if text.startswith(("{", "[")) else text for key, text in meta.items()
    }
    fields["outline.json"] = json.loads((run / "outline.json").read_text())
    # Readers do without these, so they need no upgrade.
    for outline in fields["outline"], fields["outline.json"]:
        for optional in "asynchronous", "max_staleness":
            outline.pop(optional, None)
    return (
        {"schema": meta["schema"]}
        | tables
        | {path: type(value) for path, value in leaves(fields).items()}
    )


def output_names(run):
    """The files, the columns of the tables and the fields of the summary."""
    names = {file.name for file in run.iterdir()}
    for table in run.glob("*.csv"):
        names |= {
            f"{table.name}: {column}" for column in table.read_text().splitlines()[0].split(",")
        }
    return names | leaves(json.loads((run / "summary.json").read_text()), "summary").keys()


def test_the_layout_changes_only_with_the_version(saved, fresh):
    assert versioned_layout(fresh) == versioned_layout(saved)


def test_no_output_is_gone(saved, fresh):
    assert not output_names(saved) - output_names(fresh)


def test_keys_keep_their_defaults(family, saved, fresh):
    old, new = (
        leaves(tomllib.loads((run / "scenario.toml").read_text())) for run in (saved, fresh)
    )
    changed = [f"{key}={new.get(key)}" for key in old if new.get(key) != old[key]]
    assert changed == ["." + longer(family)]


def test_it_opens(saved):
    run = caps.load(saved)
    assert len(run.events) == run.summary["recording"]["events"]
    assert run.metrics["test_loss"].notna().any()


def test_it_replays(sandbox, saved):
    assert "events, all as recorded" in sandbox.command("replay", "--verify", "saved")


def test_it_resumes_from_a_snapshot(sandbox, family, saved, fresh):
    output = sandbox.command("resume", "saved", f"--set={longer(family)}")
    assert "resuming from the run snapshot" in output
    resumed, uninterrupted = (
        {file.name: file.read_bytes() for file in run.glob("*.safetensors")}
        for run in (saved, fresh)
    )
    assert resumed and resumed == uninterrupted


def test_an_extended_fork_keeps_its_parent(sandbox):
    def parent():
        with closing(sqlite3.connect(sandbox.path / "fork/run.caps")) as file:
            return dict(file.execute("SELECT key, value FROM meta"))["parent"]

    unpack("peers", sandbox)
    sandbox.command("fork", "saved/run.caps", "--at=20", "--out=fork")
    before = parent()
    sandbox.command("resume", "fork", f"--set={longer('peers')}")
    assert before and parent() == before


@pytest.mark.long
def test_it_has_a_report(sandbox, saved):
    assert "report.html: 1 run" in sandbox.command("report", "saved")


@pytest.mark.parametrize("command", ["replay", "resume", "report"])
@pytest.mark.parametrize("schema", EARLIER)
def test_an_unreleased_version_is_refused_and_left_intact(sandbox, schema, command):
    saved = unpack("peers", sandbox, schema)
    before = {file: file.read_bytes() for file in saved.iterdir()}
    assert "this program reads the schemas" in sandbox.command(command, "saved", code=3)
    assert {file: file.read_bytes() for file in before} == before


def test_the_guide_names_the_current_schema():
    guide = Path(__file__).parents[4] / "runtime/docs/reference/compatibility.md"
    assert f"This release writes schema {CURRENT}" in " ".join(guide.read_text().split())
