"""Further ways in which a head could try to get around the policy of `join`."""

import contextlib
import sqlite3

import pytest

from security import test_policy
from security.test_policy import HERE, PROTOCOL, SCENARIO, SECRET, TABLE

pair = test_policy.pair


@pytest.mark.parametrize(
    ("setting", "key"),
    [
        ("link.trace={}", "link.trace"),
        ("node=[{{id=1, trace='{}'}}]", "node[0].trace"),
        ("edge=[{{from=0, to=1, trace='{}'}}]", "edge[0].trace"),
    ],
)
def test_overrides_are_checked(pair, setting, key):
    times = pair.write("host-2/times", "0.01\n")  # shares a prefix with the allowed directory
    assert f"{key}: {times} leads outside" in pair.train(setting.format(times))


@pytest.mark.parametrize(
    ("name", "why"),
    [
        ("link", "leads outside"),
        ("up/secret", "leads outside"),
        (".ssh/id", "leads outside"),
        ("identity/host.key", "is or contains a credential"),
        ("key", "is or contains a credential"),
        ("token", "is or contains a credential"),
        ("missing", "does not exist on this host"),
    ],
)
def test_not_everything_in_the_working_directory_is_readable(pair, name, why):
    pair.write(f"head/{name}", "0.01\n")
    pair.write("host/.ssh/id", SECRET)
    (pair.host.path / "link").symlink_to(pair.write("secret", SECRET))
    (pair.host.path / "up").symlink_to("..")
    (pair.host.path / "key").symlink_to("identity/host.key")
    assert f"compute.trace: {HERE}/{name} {why}" in pair.train(f"compute.trace={HERE}/{name}")


def test_links_in_a_directory_are_checked(pair):
    for side in "head", "host":
        pair.write(f"{side}/nodes/0.csv", TABLE)
    pair.write("head/nodes/1.csv", TABLE)
    (pair.host.path / "nodes/1.csv").symlink_to(pair.write("private.csv", TABLE))
    output = pair.train(f"data.node_path={HERE}/nodes")
    assert f"data.node_path: {HERE}/nodes contains a link that leads outside" in output


def test_a_host_needs_permission_only_for_its_own_nodes(pair):
    for name in "site-0/train.csv", "site-1/train.csv", "test.csv":
        pair.write(name, TABLE)
    settings = [f"data.node_path={pair.path}/site-{{node}}/train.csv", "data.path=../test.csv"]
    assert "data.node_path" in pair.train(*settings, allow=["--allow-read=../site-0"])
    pair.train(*settings, allow=["--allow-read=../site-1"], code=0)


def test_a_refusal_does_not_tell_whether_a_file_exists(pair):
    pair.write("site-0/train.csv", TABLE)
    pattern = f"{pair.path}/site-{{node}}/train.csv"
    assert f"data.node_path: {pattern} leads outside" in pair.train(f"data.node_path={pattern}")


def test_a_server_needs_no_permission_for_data(pair):
    pair.write(
        "head/hosts.toml", f'listen = "{pair.address}"\nhost = [{{name = "b", nodes = [2]}}]'
    )
    pair.write("head/train-1.csv", TABLE)
    pair.train("protocol.name=sync_sgd", "data.node_path=train-{node}.csv", code=0)


def test_resume_finds_a_failure_whose_text_is_withheld(pair):
    settings = [f"protocol.python={pair.write('reader.py', PROTOCOL)}:Reader"]
    pair.write("head/note", "")
    pair.write("host/note", SECRET)
    pair.train(*settings, f"protocol.file={HERE}/note", allow=["--allow-code=.."], code=1)
    with contextlib.closing(sqlite3.connect(pair.head.path / "out/run.caps")) as recording:
        query = "SELECT min(sequence) FROM note WHERE node = 1 AND kind = 'failure'"
        (failure,) = recording.execute(query).fetchone()
    pair.write("head/train-1.csv", TABLE)
    output = pair.head.command("resume", "out", "--trust", "--threads=1")
    assert f"no run snapshot before event {failure - 1}:" in output


def test_the_part_omits_the_categories_of_a_column(pair):
    pair.write("s.toml", SCENARIO.split("node_path")[0] + "categorical = ['a']\n")
    pair.write("head/test.csv", "a,y\n" + "public,0\nopen,1\n" * 20)
    pair.write("host/test.csv", "a,y\n" + f"{SECRET},0\nopen,1\n" * 20)
    output = pair.train()
    assert "has different data" in output
    pair.assert_secret_stays_on_host(output)


def test_a_trusted_head_reads_everything_and_sees_errors(pair):
    pair.write("head/times", "0.01\n")
    (pair.host.path / "times").symlink_to(pair.write("secret", SECRET))
    assert SECRET in pair.train(f"compute.trace={HERE}/times", allow=["--trust"])


@pytest.mark.parametrize(
    ("entry_point", "allowed"),
    [("../host/reader.py:Reader", []), ("reader:Reader", []), ("reader:Other", ["reader:Reader"])],
)
def test_python_code_in_the_working_directory_needs_permission(pair, entry_point, allowed):
    for side in "head", "host":
        pair.write(f"{side}/reader.py", PROTOCOL)
    allow = [f"--allow-code={code}" for code in allowed]
    assert "--allow-code" in pair.train(f"protocol.python={entry_point}", allow=allow)
    assert not (pair.host.path / "executed").exists()


def test_the_paths_of_a_python_protocol_are_checked(pair):
    settings = [f"protocol.python={pair.write('reader.py', PROTOCOL)}:Reader"]
    settings.append(f"protocol.file={pair.write('note', '')}")
    assert "protocol.file: " in pair.train(*settings, allow=["--allow-code=../reader.py"])


def test_the_strings_in_task_options_are_checked(pair):
    pair.write("s.toml", (pair.head.path / "ring.toml").read_text())
    settings = [
        "task.python=small.py:make_task",
        "nodes.count=2",
        "task.options.files=['a', '../b']",
    ]
    output = pair.train(*settings, allow=["--allow-code=../head"])
    assert "task.options.files: ../b leads outside" in output


def test_a_readable_task_is_still_code(pair):
    task = pair.write("host/net.py", (pair.head.path / "quirks.py").read_text())
    output = pair.train("task.python=../host/net.py:make_task", "data.node_sizes=[]")
    assert f"task.python: {task}:make_task is code" in output
