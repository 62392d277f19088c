"""Parameter servers under message loss, long rounds, crashes and restarts."""

import pytest

from faults.test_recovery import log_of, summary

SHORT = ["training.epochs=4", "checkpoint.every=0"]
SERVER = 5


def version(sandbox):
    return summary(sandbox)["protocol_metrics"][str(SERVER)]["server_version"]


def server_weights(sandbox, out):
    return (sandbox.path / out / f"{SERVER}.safetensors").read_bytes()


@pytest.mark.parametrize(
    "protocol",
    [
        "name='sync_sgd'",
        "name='sync_sgd', servers=2, compressor='top_k', compress_pulls=true",
        "name='local_sgd', servers=1, local_steps=3",
        "name='diloco', servers=2, local_steps=3",
    ],
)
@pytest.mark.matrix(3)
def test_message_loss_changes_only_the_time(sandbox, protocol):
    settings = [*SHORT, f"protocol={{{protocol}}}"]
    sandbox.train("tiny", *settings, out="lossless")
    sandbox.train("tiny", *settings, "link.message_loss=0.2")
    assert summary(sandbox)["status"] == "ok"
    assert summary(sandbox)["virtual_seconds"] > summary(sandbox, "lossless")["virtual_seconds"]
    assert server_weights(sandbox, "out") == server_weights(sandbox, "lossless")


@pytest.mark.parametrize(
    "protocol",
    [
        "name='async_sgd'",
        "name='async_sgd', shared_steps=true",
        "name='sync_sgd', backup_workers=2",
    ],
)
@pytest.mark.matrix(2)
def test_message_loss_loses_no_worker_and_no_update(sandbox, protocol):
    sandbox.train("tiny", *SHORT, f"protocol={{{protocol}}}", "link.message_loss=0.2")
    assert summary(sandbox)["status"] == "ok"
    assert version(sandbox) == (100 if "async" in protocol else 20)


def test_round_may_take_longer_than_the_timeout(sandbox):
    settings = [*SHORT, "protocol={name='diloco', servers=1}", "compute.step_time=50ms"]
    sandbox.train("tiny", *settings, out="patient")
    sandbox.train("tiny", *settings, "communication.timeout=20ms")
    assert summary(sandbox)["status"] == "ok"
    assert summary(sandbox)["virtual_seconds"] == summary(sandbox, "patient")["virtual_seconds"]
    assert server_weights(sandbox, "out") == server_weights(sandbox, "patient")


@pytest.mark.parametrize("failure_timeout", ["30ms", "60s"])
def test_probes_and_elastic_membership_require_equally_many_workers(sandbox, failure_timeout):
    """The server's probes give up the paused worker after 200 ms."""
    settings = [*SHORT, "protocol={name='sync_sgd'}", "communication.timeout=50ms"]
    settings += ["fault=[{kind='pause', node=1, at='15ms', duration='250ms'}]"]
    settings += ["membership.elastic=true", f"membership.failure_timeout={failure_timeout}"]
    sandbox.train("tiny", *settings)
    assert "continues without worker 1" in log_of(sandbox)
    assert version(sandbox) == 20
    output = sandbox.train("tiny", *settings, "membership.min_nodes=5", out="all", code=5)
    assert "membership.min_nodes" in output


@pytest.mark.parametrize("protocol", ["name='sync_sgd'", "name='diloco', local_steps=2"])
@pytest.mark.parametrize("duration", ["", ", duration='100ms'"], ids=["forever", "healing"])
@pytest.mark.parametrize("cut_workers", [1, 2])
def test_cut_links_cost_two_servers_as_much_as_one(sandbox, protocol, duration, cut_workers):
    seconds = []
    for servers in (1, 2):
        # With two servers, each cut worker still reaches one, and not the same one.
        cuts = [
            f"{{kind='partition', link=[{i}, {SERVER + i % servers}], at='55ms'{duration}}}"
            for i in range(cut_workers)
        ]
        settings = [f"protocol={{{protocol}, servers={servers}}}", f"fault=[{', '.join(cuts)}]"]
        settings += [*SHORT, "training.epochs=12", "membership.failure_timeout=30ms"]
        sandbox.train("tiny", *settings, flags=["--force"])
        assert version(sandbox) == 60
        seconds.append(summary(sandbox)["virtual_seconds"])
    # Returning workers may need two more rounds to get equally new slices.
    assert seconds[1] == pytest.approx(seconds[0], abs=0.041)


@pytest.mark.parametrize(("name", "recovered"), [("sync_sgd", 10), ("async_sgd", 50)])
def test_server_that_restarts_behind_a_partition_recovers_later(sandbox, name, recovered):
    faults = [
        f"{{kind='partition', nodes=[{SERVER}], at='105ms', duration='300ms'}}",
        f"{{kind='restart', node={SERVER}, at='150ms', duration='50ms'}}",
    ]
    settings = [f"protocol={{name='{name}'}}", f"fault=[{', '.join(faults)}]"]
    sandbox.train("tiny", *SHORT, *settings, "membership.failure_timeout=30ms")
    assert f"recovered version {recovered} " in log_of(sandbox)
    assert version(sandbox) == 2 * recovered


@pytest.mark.parametrize(("name", "recovered"), [("sync_sgd", 10), ("async_sgd", 50)])
def test_server_recovers_again_if_only_a_restarted_worker_had_answered(sandbox, name, recovered):
    faults = [
        "{kind='partition', nodes=[1, 2, 3, 4], at='105ms', duration='150ms'}",
        "{kind='restart', node=0, at='105ms', duration='100ms'}",
        f"{{kind='restart', node={SERVER}, at='150ms', duration='50ms'}}",
    ]
    settings = [f"protocol={{name='{name}'}}", f"fault=[{', '.join(faults)}]"]
    sandbox.train("tiny", *SHORT, *settings, "membership.failure_timeout=30ms")
    assert f"recovered version {recovered} " in log_of(sandbox)
    assert summary(sandbox)["virtual_seconds"] < 1


def test_worker_may_return_while_the_server_awaits_acknowledgments(sandbox):
    """A step takes 30 ms. The last update is at 610 ms, and its acknowledgments take 20 ms."""
    settings = ["protocol={name='sync_sgd'}", "link={latency='10ms', message_loss=1e-9}"]
    fault = "fault=[{kind='restart', node=1, at='25ms', duration='600ms'}]"
    sandbox.train("tiny", *SHORT, *settings, fault)
    assert "node 1 begins in view" in log_of(sandbox)
    assert summary(sandbox)["virtual_seconds"] < 1


def test_server_may_be_evicted_during_its_last_round(sandbox):
    settings = ["protocol={name='local_sgd', servers=1, local_steps=2}", "link.message_loss=1e-9"]
    fault = f"fault=[{{kind='pause', node={SERVER}, at='189ms', duration='48ms'}}]"
    sandbox.train("tiny", *SHORT, *settings, out="healthy")
    sandbox.train("tiny", *SHORT, *settings, fault, "membership.failure_timeout=30ms")
    assert server_weights(sandbox, "out") == server_weights(sandbox, "healthy")


def test_each_server_drops_only_the_crashed_worker(sandbox):
    sandbox.train(
        "tiny",
        *SHORT,
        "protocol={name='diloco', servers=4, min_workers=1}",
        "fault=[{kind='crash', node=1, at='15ms'}]",
    )
    assert summary(sandbox)["status"] == "ok"
    assert version(sandbox) == 20
    assert log_of(sandbox).count("continues without worker") == 4
    assert log_of(sandbox).count("continues without worker 1") == 4


@pytest.mark.parametrize(
    "protocol",
    [
        "name='sync_sgd', compressor='top_k', ef21=true",
        "name='easgd', local_steps=2, compressor='top_k', compress_pulls=true",
    ],
)
def test_restarted_server_gets_new_streams_of_deltas(sandbox, protocol):
    """With ratio 1, a delta on top of a wrong replica is the only source of a difference."""
    settings = [*SHORT, f"fault=[{{kind='restart', node={SERVER}, at='65ms', duration='40ms'}}]"]
    settings += ["membership.failure_timeout=30ms"]
    uncompressed = protocol.split(", compressor")[0]
    sandbox.train("tiny", *settings, f"protocol={{{uncompressed}}}", out="plain")
    sandbox.train("tiny", *settings, f"protocol={{{protocol}, ratio=1}}")
    assert "recovered version" in log_of(sandbox)
    for name, expected in sandbox.weights("plain", SERVER).items():
        assert sandbox.weights("out", SERVER)[name].allclose(expected, atol=1e-5)
    sandbox.command("replay", "out/run.caps", "--verify")


def restarts(rate):
    return f"fault=[{{kind='restart', nodes=[{SERVER}], duration='5ms', rate='1 per {rate}'}}]"


def test_restarted_server_does_not_wait_for_finished_workers(sandbox):
    straggler = "node=[{id=0, slowdown=10.0}]"
    sandbox.train("tiny", *SHORT, "protocol.name=async_sgd", straggler, restarts("200ms"))
    assert summary(sandbox)["virtual_seconds"] < 10  # communication.timeout


@pytest.mark.parametrize(
    ("restarted", "cause"),
    [
        # It is back 30 ms before the end, and needs 50 ms to ask its workers.
        ({SERVER: (1900, 70)}, "the run has no final model"),
        (
            {SERVER: (1650, 170), **{node: (1660 + 25 * node, 10) for node in range(SERVER)}},
            "all its workers have lost their copies",
        ),
    ],
    ids=["too late", "no copy"],
)
def test_server_that_cannot_recover_leaves_its_last_evaluated_model(sandbox, restarted, cause):
    settings = ["protocol.name=async_sgd", "link.latency=25ms", "training={duration='2s'}"]
    settings += ["evaluation.every=800ms", "checkpoint={every='800ms', keep=0}"]
    faults = ", ".join(
        f"{{kind='restart', node={node}, at='{at}ms', duration='{lasts}ms'}}"
        for node, (at, lasts) in restarted.items()
    )
    assert cause in sandbox.train("tiny", *settings, f"fault=[{faults}]", code=5)
    assert summary(sandbox)["status"] == "failed"
    sandbox.train("tiny", *settings, out="healthy")
    expected = sandbox.weights("healthy/checkpoints/interval-000002", SERVER)
    found = sandbox.weights("out", SERVER)
    assert all(found[name].equal(value) for name, value in expected.items())


def test_run_fails_if_its_server_never_has_time_to_recover(sandbox):
    settings = ["protocol.name=sync_sgd", "link.latency=1s", restarts("20ms")]
    assert "training has made no progress" in sandbox.train("tiny", *SHORT, *settings, code=5)
