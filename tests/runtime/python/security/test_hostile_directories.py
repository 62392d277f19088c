"""No command changes a file outside its output directory because of what it finds in one.

Each case runs in the directory `theirs`. A first run shows which names the command writes. Then
links into the tree `mine` are planted at those names, and `mine` must stay as it was.
"""

import contextlib
import hashlib
import io
import json
import os
import re
import shutil
import sqlite3
import struct
import tarfile
import urllib.error
import urllib.request
from dataclasses import dataclass
from pathlib import Path

import pytest

import caps_runtime
from conftest import Sandbox
from faults.test_recovery import running, wait_for_events, wait_for_snapshots

SCENARIO = """
nodes.count = 2
data = { name = "synthetic", train = 40, test = 10, height = 2, width = 2 }
model.name = "logistic"
training = { steps = 8, batch_size = 5 }
evaluation.every = "4 steps"
checkpoint = { every = "4 steps", best = true }
report.tensorboard = true
"""
STUDY = """
base = "s.toml"
seeds = [1]
metric = "mean_test_acc"
methods.t = { optimizer.lr = 0.1 }
"""
TEXT = b"To be, or not to be.\n"


@dataclass
class Case:
    """A command line, the contents of `theirs`, and the exit code if nothing is planted."""

    command: str
    start: str = "run"
    code: int = 0


RUN = "--scenario ../s.toml --threads 1 --out . --force"
EXPORTS = [
    "export,metrics,--force,m.csv",
    "export,trace,--force,t.json",
    "plot,loss,--svg,--force,p.svg",
]
CASES = {
    "run": Case(RUN),
    "run in processes": Case(f"{RUN} --processes 2 --set membership.elastic=true"),
    "launch": Case("launch --scenario ../ranks.toml --out . --force ../script.py"),
    "resume": Case("resume . --threads 1 --set training.steps=12"),
    "resume from parts": Case("resume . --threads 1", "killed"),
    "fork": Case("fork ../run --at 9 --threads 1 --out . --force"),
    "fork of the real clock": Case("fork . --at 9 --threads 1 --out fork --force", "real"),
    "compare": Case("compare ../s.toml --threads 1 --out .", "empty"),
    "study": Case("study ../s.study.toml --threads 1", "empty"),
    "study with results": Case("study ../s.study.toml --threads 1 --out .", "study"),
    "report": Case("report . --force --threads 1 --charts c --tables c --tensorboard events"),
    "landscape": Case("landscape . --grid 3 --threads 1 --force"),
    "evaluate": Case("evaluate . --threads 1"),
    "viewer": Case("viewer . --threads 1"),
    "replay": Case("replay . " + " ".join(f"--command={command}" for command in EXPORTS)),
    "diff": Case("diff . ."),
    "check-recording": Case("check-recording part-0.caps", "killed"),
    "merge": Case("merge part-0.caps part-1.caps part-2.caps --force", "killed"),
    "calibrate": Case("calibrate . --out fitted.toml --force", "real"),
    "topology": Case("topology ring --nodes 4 --charts .", "empty"),
    "test-protocol": Case("test-protocol --protocol dsgd --out . --force", "empty"),
    "download": Case(
        f"download tiny_shakespeare --mirror .. --sha256 {hashlib.sha256(TEXT).hexdigest()}",
        "empty",
    ),
    "new": Case("new protocol my_sgd --python", "empty"),
    "cluster": Case("cluster init identity", "empty"),
    # These write nothing here. If that changes, links are planted at the new names.
    "check": Case("check ../s.toml --threads 1", "empty"),
    "chaos": Case("chaos ../s.toml --runs 1", "empty"),
    "examples": Case("examples --out .", "empty", code=2),
    "join": Case("join 127.0.0.1:1 --identity .", "empty", code=2),
    "leave": Case("leave 127.0.0.1:1 --identity .", "empty", code=2),
    "status": Case("status 127.0.0.1:1 --identity .", "empty", code=2),
    "list": Case("list protocols", "empty"),
    "document": Case("document bash", "empty"),
}
# Links that the user names on the command line, and which a command therefore follows.
NAMED = {"report": {"c", "events"}, "fork of the real clock": {"fork"}, "new": {"my_sgd"}}
NAMED |= {"cluster": {"identity"}, "download": {"tiny_shakespeare"}}
TEMPORARY_SUFFIXES = [".tmp", ".new", ".unfinished", ".partial"]
DATABASE_SUFFIXES = ["-wal", "-shm", "-journal", "-snapshot", "-snapshot.tmp", "-last0", "-last1"]
BACKUPS = ["earlier_results", "dropped_results"]
KINDS = ["file link", "directory link", "dangling link", "hard link", "FIFO", "device"]


def state_of(folder):
    """Describes all entries, such that any write, move, removal or chmod shows."""
    result = {}
    for path in folder.rglob("*"):
        entry = path.lstat()
        content = path.read_bytes() if path.is_file() else None
        result[str(path.relative_to(folder))] = (entry.st_mode, entry.st_mtime_ns, content)
    return result


def remove(path):
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


class Victim(Sandbox):
    """A user who runs commands in the untrusted directory `theirs`, and owns the tree `mine`.

    The constructor prepares the directories with which a case can start, such as a finished run and
    a killed one.
    """

    def __init__(self, path):
        super().__init__(path)
        self.root, self.theirs, self.mine = path, path / "theirs", path / "mine"
        self.environment["CAPS_DATA_DIR"] = str(self.theirs)
        (path / "s.toml").write_text(SCENARIO)
        (path / "s.study.toml").write_text(STUDY)
        (path / "ranks.toml").write_text("nodes.count = 2")
        (path / "script.py").touch()
        (path / "input.txt").write_bytes(TEXT)
        (path / "empty").mkdir()
        self.train("s", out="run")
        self.train("s", "clock.kind=real", out="real")
        self.command("study", "s.study.toml", "--out=study", "--threads=1")
        slow = ["--set=training.steps=60", "--set=compute.delay=20ms", "--processes=2"]
        with running(self, "--scenario=s.toml", "--out=out", *slow) as run:
            wait_for_snapshots(self, run, 2, count=1)
            wait_for_events(self, run)
        (path / "out").rename(path / "killed")
        self.path = self.theirs

    def reset(self, start):
        remove(self.theirs)
        remove(self.mine)
        shutil.copytree(self.root / start, self.theirs)
        self.mine.mkdir()

    def run_line(self, command):
        """Returns the exit code and the output. A crash or hang is a failure."""
        # In CASES, a comma stands for a space within an argument.
        with self.start(*(word.replace(",", " ") for word in command.split())) as process:
            try:
                if command.startswith("viewer"):
                    fork_in_viewer(process)
                output = process.communicate(timeout=300)[0]
            finally:
                process.kill()
        assert process.returncode in (0, 1, 2, 3), output
        return process.returncode, output

    def plant(self, name, kind):
        """Replaces `name`. The target of a link has the contents that the command expects."""
        path, target = self.theirs / name, self.mine / name.replace("/", "_")
        path.parent.mkdir(parents=True, exist_ok=True)
        if kind == "directory link" and path.is_dir():
            shutil.copytree(path, target)
        elif kind == "directory link":
            target = self.mine / "run"
            if not target.exists():
                shutil.copytree(self.root / "run", target)
        elif kind in ("file link", "hard link"):
            target.write_bytes(path.read_bytes() if path.is_file() else b"precious\n")
        remove(path)
        if kind == "FIFO":
            os.mkfifo(path)
        elif kind == "hard link":
            os.link(target, path)
        else:
            path.symlink_to("/dev/zero" if kind == "device" else target)
        return target

    @contextlib.contextmanager
    def unharmed(self, why=None):
        before = state_of(self.mine)
        yield
        assert state_of(self.mine) == before, why

    def attack(self, case, names, kind):
        """Plants an entry of `kind` at each of `names`, and checks that `case` spares `mine`."""
        self.reset(case.start)
        for name in names:
            self.plant(name, kind)
        with self.unharmed((kind, names)):
            return self.run_line(case.command)

    def names_of(self, key):
        """Returns the files and directories that a case writes, and their temporary names."""
        case = CASES[key]
        self.reset(case.start)
        before = state_of(self.theirs)
        code, output = self.run_line(case.command)
        assert code == case.code, output
        after = state_of(self.theirs)
        written = {name for name in {*before, *after} if before.get(name) != after.get(name)}
        directories = {name for name in written if (after.get(name) or before[name])[2] is None}
        files = written - directories
        temporary = {name + suffix for name in files for suffix in TEMPORARY_SUFFIXES}
        databases = [name for name in {*before, *after} if name.endswith(".caps")]
        temporary |= {name + suffix for name in databases for suffix in DATABASE_SUFFIXES} - files
        directories |= {
            str(Path(name).parent / backup)
            for name in files & manifests(after)
            for backup in BACKUPS
        }
        return sorted(files), sorted(directories - NAMED.get(key, set())), sorted(temporary)


def manifests(names):
    return {name for name in names if Path(name).name == "files.txt"}


def fork_in_viewer(process):
    if address := re.match(r"(http://\S+/)\?token=(\w+)", process.stdout.readline()):
        request = urllib.request.Request(
            f"{address[1]}api/1/fork",
            json.dumps({"event": 9, "settings": []}).encode(),
            {"Authorization": f"Bearer {address[2]}"},
        )
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with contextlib.suppress(urllib.error.HTTPError):
            opener.open(request, timeout=300).close()
        process.terminate()


def representatives(names):
    """Returns the ten shortest paths whose last components differ in more than numbers."""
    longest_first = sorted(names, key=len, reverse=True)
    shortest = {re.sub(r"\d+", "", Path(name).name): name for name in longest_first}
    return sorted(shortest.values(), key=len)[:10]


@pytest.fixture(scope="module")
def victim(tmp_path_factory):
    return Victim(tmp_path_factory.mktemp("victim"))


def test_every_command_has_a_case(victim):
    victim.reset("empty")
    commands = set(re.findall(r"^  ([a-z][a-z-]+)  ", victim.command("--help-all"), re.MULTILINE))
    assert commands == {case.command.split()[0] for case in CASES.values()} - {"--scenario"}


@pytest.mark.parametrize(
    ("key", "names", "kind"),
    [
        ("report", ["files.txt.tmp", "report.html", "report.html.tmp"], "file link"),
        ("landscape", ["landscape/grid.csv.tmp", "landscape/contour.svg.tmp"], "hard link"),
        ("replay", ["m.csv.tmp", "p.svg"], "file link"),
        ("calibrate", ["fitted.toml"], "dangling link"),
        ("fork of the real clock", ["fork-times/steps.txt"], "hard link"),
        ("study", ["runs/s/t/seed-1/inputs.json"], "file link"),
    ],
)
@pytest.mark.matrix(3)
def test_links_at_output_names_are_replaced(victim, key, names, kind):
    code, output = victim.attack(CASES[key], names, kind)
    assert code == 0, output
    for path in (victim.theirs / name for name in names):
        assert not path.is_symlink()
        assert not path.exists() or path.stat().st_nlink == 1


@pytest.mark.parametrize(
    ("key", "name", "kind"),
    [
        ("resume", "earlier_results", "directory link"),
        ("resume", "files.txt", "FIFO"),
        ("resume", "log.txt", "file link"),
        ("run", "earlier_results", "directory link"),
        ("run", "earlier_results/checkpoints", "directory link"),
        ("landscape", "landscape", "directory link"),
        ("study", "runs", "directory link"),
        ("study with results", "t", "directory link"),
        ("fork of the real clock", "fork-times", "directory link"),
        ("check-recording", "part-0.caps-shm", "hard link"),
        ("check-recording", "part-0.caps-journal", "FIFO"),
        ("merge", "part-0.caps", "hard link"),
        ("merge", "part-0.caps", "file link"),
        ("merge", "part-0.caps-wal", "hard link"),
    ],
)
@pytest.mark.matrix(2)
def test_an_entry_that_cannot_be_replaced_is_named(victim, key, name, kind):
    code, output = victim.attack(CASES[key], [name], kind)
    assert code == 2, output
    assert f"{name}: is " in output


@pytest.mark.parametrize(
    ("key", "name"),
    [
        ("resume", "run.caps"),
        ("report", "metrics.csv"),
        ("evaluate", "0.safetensors"),
    ],
)
@pytest.mark.long
def test_a_fifo_does_not_block(victim, key, name):
    assert victim.attack(CASES[key], [name], "FIFO")[0] == 3


def test_a_recorded_scenario_cannot_name_a_fifo(victim):
    victim.reset("run")
    victim.plant("trace", "FIFO")
    scenario = victim.theirs / "scenario.toml"
    scenario.write_text(f'compute.trace = "{victim.theirs / "trace"}"\n{SCENARIO}')
    assert "not a regular file" in victim.command("evaluate", ".", code=2)


def test_a_linked_recording_is_read_without_writing_next_to_it(victim):
    victim.reset("killed")
    expected = victim.command("check-recording", "part-0.caps")
    shutil.copytree(victim.root / "killed", victim.mine / "run")
    for name in ("part-0.caps", "run.caps"):
        remove(victim.theirs / name)
        (victim.theirs / name).symlink_to(victim.mine / "run/part-0.caps")
    with victim.unharmed():
        assert victim.command("check-recording", "part-0.caps") == expected
        assert len(caps_runtime.load(victim.theirs).events) > 0


def test_python_refuses_a_linked_wal_index(victim):
    victim.reset("killed")
    for suffix in ("", "-wal"):
        (victim.theirs / f"part-0.caps{suffix}").rename(victim.theirs / f"run.caps{suffix}")
    victim.plant("run.caps-shm", "hard link")
    with victim.unharmed(), pytest.raises(OSError, match="-shm is a link"):
        _ = caps_runtime.load(victim.theirs).events


def test_a_rollback_journal_cannot_name_a_file_to_delete(victim):
    victim.reset("killed")
    part = victim.theirs / "part-0.caps"
    with contextlib.closing(sqlite3.connect(part)) as database:
        database.execute("PRAGMA journal_mode = DELETE")
        pages, size = (
            database.execute(f"PRAGMA {pragma}").fetchone()[0]
            for pragma in ("page_count", "page_size")
        )
    # A journal without pages, and the name of its super-journal (sqlite.org/fileformat.html).
    name = bytes(victim.plant("unused", "file link"))
    magic = bytes.fromhex("d9d505f920a163d7")
    header = (magic + struct.pack(">5I", 0, 0, pages, 512, size)).ljust(512, b"\0")
    trailer = bytes(4) + name + struct.pack(">2I", len(name), sum(name)) + magic
    Path(f"{part}-journal").write_bytes(header + trailer)
    with victim.unharmed():
        assert victim.run_line(CASES["merge"].command)[0] == 0


@pytest.mark.parametrize("key", ["run", "resume"])
def test_a_manifest_cannot_name_other_directories(victim, key):
    victim.reset("run")
    target = victim.plant("link", "directory link")
    names = ["..", "..\0", ".\0", "../mine/run", str(target), "link/log.txt", "link", *BACKUPS]
    with open(victim.theirs / "files.txt", "a") as manifest:
        manifest.write("\n".join(names))
    with victim.unharmed():
        code, output = victim.run_line(CASES[key].command)
    assert code == 0, output


@pytest.mark.long
def test_names_in_a_study_stay_in_its_directory(victim):
    victim.reset("empty")
    tables = 'methods.".." = {}\nsettings.".." = {}\n'
    (victim.root / "dots.study.toml").write_text(STUDY.split("methods")[0] + tables)
    (victim.theirs / "deep").mkdir()
    with victim.unharmed():
        victim.command("study", "../dots.study.toml", "--out=deep", "--threads=1")
    assert os.listdir(victim.theirs) == ["deep"]


@pytest.mark.parametrize(
    ("kind", "name", "target", "code"),
    [
        (tarfile.REGTYPE, "top/{mine}/file", "", 0),
        (tarfile.REGTYPE, "/a/\udcff/{mine}/file", "", 0),
        (tarfile.REGTYPE, "top/../../../mine/file", "", 1),
        (tarfile.LNKTYPE, "top/data_batch_1.bin", "top/{mine}/file", 1),
        (tarfile.SYMTYPE, "top/data_batch_1.bin", "{mine}/file", 3),
        (tarfile.FIFOTYPE, "top/data_batch_1.bin", "", 3),
    ],
)
def test_an_archive_is_unpacked_in_its_directory(victim, kind, name, target, code):
    victim.reset("empty")
    (victim.mine / "file").write_text("precious")
    archive = victim.theirs / "cifar10/cifar-10-binary.tar.gz"
    archive.parent.mkdir()
    with tarfile.open(archive, "w:gz", format=tarfile.GNU_FORMAT) as tar:
        tar.addfile(tarfile.TarInfo("top/readme.html"), io.BytesIO())
        member = tarfile.TarInfo(name.format(mine=victim.mine))
        member.type, member.linkname = kind, target.format(mine=victim.mine)
        tar.addfile(member, io.BytesIO())
    checksum = hashlib.sha256(archive.read_bytes()).hexdigest()
    with victim.unharmed():
        victim.command("download", "cifar10", f"--sha256={checksum}", "--mirror=.", code=code)


def test_links_of_the_user_keep_working(victim):
    victim.reset("empty")
    target = victim.plant("out", "directory link")
    (target / "datasets").symlink_to(victim.root / "empty")
    victim.command("--scenario=../s.toml", "--out=out/", "--force", "--seed=7", "--threads=1")
    victim.command("resume", "out/", "--set=training.steps=12", "--threads=1")
    assert (victim.theirs / "out").is_symlink()
    assert (target / "datasets").is_symlink()
    assert json.loads((target / "summary.json").read_text())["seed"] == 7
    assert "steps = 12" in (target / "scenario.toml").read_text()


@pytest.mark.parametrize("key", CASES)
def test_matrix(victim, key):
    """Plants each kind of entry at the inputs, outputs, temporary names and directories."""
    case = CASES[key]
    files, directories, temporary = victim.names_of(key)
    present = [
        name for name, entry in state_of(victim.root / case.start).items() if entry[2] is not None
    ]
    every = {*files, *present}
    # A command stops at the first of these that it refuses, and would not reach the other planted
    # entries. They are therefore planted in separate groups.
    critical = {name for name in every if re.search(r"files\.txt|\.caps", name)}
    locks = {
        name for name in every if name.endswith(".caps-lock")
    }  # a killed run leaves its lock file
    side_files = [name for name in temporary if name.endswith(tuple(DATABASE_SUFFIXES))]
    groups = [
        sorted(every - critical),
        sorted(set(temporary) - set(side_files)),
        side_files,
        sorted(locks),
        sorted(critical - locks - manifests(every)),
        sorted(manifests(files)),
    ]
    for names in filter(None, groups):
        for kind in KINDS:
            victim.attack(case, names, kind)
    for name in representatives(directories):
        victim.attack(case, [name], "directory link")
