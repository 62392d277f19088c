"""A second reply to a request is an error, whereas a reply that comes too late is dropped."""

import pytest

ASKER = "protocols", "protocol.python=replies.py:Asker", "nodes.count=2", "training={steps=90}"


@pytest.mark.matrix(2)
@pytest.mark.parametrize(
    "settings",
    [
        ["protocol.late_reply_at=80"],
        ["protocol.late_reply_at=0"],
        ["protocol.late_reply_at=3", "protocol.answers_others=false"],
        ["protocol.late_reply_at=1", "link.duplicate=0.5"],
    ],
    ids=str,
)
def test_a_second_reply_is_an_error(sandbox, settings):
    output = sandbox.train(*ASKER, *settings, code=1)
    assert "in answer: " in output
    assert "second reply to one request of node 0; reply once" in output


@pytest.mark.matrix(2)
@pytest.mark.parametrize(
    "settings",
    [
        ["protocol.late_reply_at=3"],
        ["protocol.late_reply_at=3", "link.duplicate=0.5"],
        ["protocol.late_reply_at=80", "protocol.answers_others=false"],
    ],
    ids=str,
)
def test_a_reply_after_the_deadline_is_dropped(sandbox, settings):
    assert "second reply" not in sandbox.train(*ASKER, "protocol.answers_first=false", *settings)


def test_a_second_reply_to_a_push_is_an_error(sandbox):
    output = sandbox.train("protocols", "protocol.python=replies.py:RepeatingServer", code=1)
    assert "in receive_push: " in output
    assert "second reply to one push of worker" in output
