"""The Python projects that `new protocol` creates.

tests/plugins/out_of_tree.cmake tests the C++ projects.
"""

import pytest
import torch


@pytest.mark.parametrize(("flags", "node"), [((), 0), (("--federated",), 8)])
def test_a_new_project_starts_out_as_its_baseline(sandbox, flags, node):
    sandbox.command("new", "protocol", "my_sgd", "--python", *flags)
    small = "data.samples_per_node=64"
    sandbox.train("my_sgd/scenario", small)
    sandbox.train("my_sgd/baseline", small, out="baseline")
    torch.testing.assert_close(sandbox.weights(node=node), sandbox.weights("baseline", node))


@pytest.mark.parametrize(
    ("name", "text"),
    [("My-SGD", "invalid protocol name"), ("../up", "invalid protocol name"), ("dsgd", "built in")],
)
def test_invalid_names_are_refused(sandbox, name, text):
    assert text in sandbox.command("new", "protocol", name, code=2)
    assert not (sandbox.path / name).exists()


def test_existing_files_are_kept(sandbox):
    (sandbox.path / "mine").mkdir()
    (sandbox.path / "mine/protocol.py").write_text("work")
    assert "already exists" in sandbox.command("new", "protocol", "mine", "--python", code=2)
    assert (sandbox.path / "mine/protocol.py").read_text() == "work"
