"""A simulation spawns a client when it is first sampled, and results do not depend on that."""

import json

import pytest

import caps_runtime as caps
from faults.test_recovery import query, results, summary

CLIENTS = 200
SCENARIO = f"""
nodes.count = {CLIENTS}
data = {{ name = "synthetic", train = 800, test = 50, height = 3, width = 3 }}
model = {{ name = "mlp", hidden = [5] }}
training = {{ rounds = 8, batch_size = 2 }}
optimizer.lr = 0.05
protocol = {{ name = "fedavg", clients_per_round = 3 }}
recording.snapshot_every = 2
"""
PERSONAL = "model.tensors={'*fc2*'='personal'}"
VARIANTS = {
    "fedavg": [],
    "scaffold on links": ["protocol.name=scaffold", "link={latency='4ms', jitter='3ms'}"],
    "fedbuff": ["protocol={name='fedbuff', concurrency=6, buffer_size=3}"],
    "sites on a network": ["protocol.name=hierarchical_fedavg", "network.uplink=1Mbit/s"],
    "privacy": ["privacy={level='client', noise_multiplier=0.1, clip_norm=1}"],
    "personal": [PERSONAL],
    "personal by time": [PERSONAL, "evaluation.every=40ms", "stopping.patience=2"],
}
PROTOCOL = """
import caps_runtime as caps

class Plain(caps.Protocol):
    group = "clients"

    def start_server(self, node):
        node.clients.gather(node.clients.sample(), self.fit, then=self.aggregate)

    def aggregate(self, node, event):
        node.weights = node.clients.mean(event.received, "weights")
        node.finish_step()
        self.start_server(node)

    @caps.on_message
    def fit(self, node):
        node.train(1, then=self.send)

    def send(self, node):
        node.upload({"weights": node.weights})

class Starting(Plain):
    def start(self, node):
        pass
"""


@pytest.fixture
def box(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    return sandbox


def train(box, variant, *settings, **options):
    scenario = SCENARIO
    if variant == "fedbuff":
        scenario = scenario.replace(", clients_per_round = 3", "")
    (box.path / "s.toml").write_text(scenario)
    return box.train("s", *VARIANTS[variant], *settings, **options)


def clients_in(box, statement, out="out"):
    return {node for node in query(box.path / out / "run.caps", statement) if node < CLIENTS}


def clients_with_events(box, out="out"):
    return clients_in(box, "SELECT destination FROM event", out)


def snapshot_positions(box, out="out"):
    result = query(box.path / out / "run.caps", "SELECT sequence FROM snapshot WHERE kind = 'run'")
    assert len(result) >= 2
    return result


@pytest.mark.parametrize("variant", VARIANTS)
@pytest.mark.matrix(3)
def test_only_sampled_clients_are_recorded(box, variant):
    train(box, variant)
    sampled = clients_in(box, "SELECT destination FROM event WHERE kind = 'broadcast'")
    assert 10 < len(sampled) < CLIENTS / 2
    assert clients_with_events(box) == sampled
    saved = clients_in(box, "SELECT node FROM snapshot WHERE kind = 'node'")
    assert saved and saved <= sampled

    # With elastic membership, all clients exist from the start.
    train(box, variant, "membership.elastic=true", out="all")
    assert len(clients_with_events(box, "all")) == CLIENTS
    assert results(box, "out") == results(box, "all")

    box.command("replay", "out/run.caps", "--verify")
    box.command("fork", "out/run.caps", f"--at={snapshot_positions(box)[1] + 1}", "--out=fork")
    assert "resuming from the run snapshot" in (box.path / "fork/log.txt").read_text()
    assert results(box, "fork") == results(box, "out")


def test_times_do_not_depend_on_the_recording(box):
    box.train("s")
    box.train("s", "recording.level=off", out="off")
    assert results(box, "off") == results(box, "out")


def test_a_client_can_crash_before_it_is_sampled(box):
    box.train("s")
    client = min(set(range(CLIENTS)) - clients_with_events(box))
    crash = f"fault=[{{node={client}, at='130ms'}}]"
    box.train("s", crash, out="planned")
    at = snapshot_positions(box)[0] + 1
    box.command("fork", "out/run.caps", f"--at={at}", f"--set={crash}", "--out=fork")
    for out in ["planned", "fork"]:
        crashes = "SELECT time FROM event WHERE kind = 'crash'"
        assert query(box.path / out / "run.caps", crashes) == [130_000_000]
        assert [loss["node"] for loss in summary(box, out)["lost_nodes"]] == [client]
        box.command("replay", f"{out}/run.caps", "--verify")


def test_later_clients_get_the_settings_of_a_fork(box):
    box.train("s")
    at = snapshot_positions(box)[0] + 1
    box.command("fork", "out/run.caps", f"--at={at}", "--set=compute.step_time=1s", "--out=fork")
    # Six rounds of two steps remain.
    assert summary(box, "fork")["virtual_seconds"] > 10
    box.command("replay", "fork/run.caps", "--verify")


def test_the_debugger_shows_a_client_without_events(box):
    box.train("s", "protocol.name=scaffold")
    idle = min(set(range(CLIENTS)) - clients_with_events(box))
    with caps.Run(box.path / "out").replay(threads=1) as cursor:
        cursor.goto("end")
        assert any(part.any() for part in cursor.protocol_state(CLIENTS)["control"].values())
        assert not cursor.protocol_state(idle).get("control")


@pytest.mark.long
def test_a_start_handler_runs_at_every_client(box):
    (box.path / "own.py").write_text(PROTOCOL)
    (box.path / "s.toml").write_text(SCENARIO.replace('name = "fedavg", ', ""))
    for name in ["Plain", "Starting"]:
        box.train("s", f"protocol.python=own.py:{name}", out=name)
    assert len(clients_with_events(box, "Plain")) <= 24
    assert len(clients_with_events(box, "Starting")) == CLIENTS
    assert results(box, "Plain") == results(box, "Starting")


@pytest.mark.peak_memory
@pytest.mark.long
def test_a_large_population_is_cheap_and_predicted(box):
    box.environment["CAPS_TEST_NO_FORK"] = "1"  # a fork maps fewer pages of its libraries
    settings = ["nodes.count=100000", "data.train=200000", "protocol.clients_per_round=50"]
    estimate = json.loads(box.check("s", *settings, flags=["--json", "--threads=1"]))["estimate"]
    box.train("s", *settings)
    peak = summary(box)["peak_memory_bytes"]
    written = sum(file.stat().st_size for file in (box.path / "out").iterdir())
    assert peak < 700e6 and written < 10e6  # an actor for each client takes 1.2 GB
    assert 1 / 1.5 < estimate["memory_bytes"] / peak < 1.5
    assert 1 / 1.5 < estimate["disk_bytes"] / written < 1.5
