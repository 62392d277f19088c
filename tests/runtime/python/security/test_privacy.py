"""Differential privacy with built-in models. third_party/test_opacus.py has the Python tasks."""

import contextlib
import csv
import functools
import json
import shutil
import signal
import sqlite3
import sys
import time

import dp_accounting
import numpy as np
import psutil
import pytest
import torch
from safetensors.torch import load_file

from conftest import reserved_address
from security.test_policy import HERE, SECRET, Pair

NODES, ROWS, FEATURES, CLASSES = 4, 8, 500, 4
SCENARIO = """
nodes.count = 4
model = { name = "logistic", dtype = "float64" }
data = { name = "csv", path = "test.csv", node_path = "train-{node}.csv" }
optimizer.lr = 1
training.batch_size = 0
"""
# A private run refuses a multiplier of 0, so this one is merely negligible.
NO_NOISE = "privacy.noise_multiplier=1e-13"
ROUND = ["protocol.name=fedavg", "training.rounds=1", "protocol.local_steps=1"]
SAMPLE = ["privacy.level=sample", "protocol.name=allreduce_sgd", "training.steps=1"]
SERVER = ["privacy.level=client", *ROUND]
CLIENTS = [*SERVER, "privacy.noise_at=clients"]
PROTOCOLS = """dsgd sync_sgd async_sgd diloco gossip_sgd push_sum gradient_tracking pdmm_sgd
local_sgd admm_isvr ad_psgd easgd scaffold fedbuff fedprox choco_sgd"""


def write_table(file, features, labels):
    header = ",".join([*(f"x{column}" for column in range(features.shape[1])), "y"])
    np.savetxt(file, np.column_stack([features, labels]), "%.9g", ",", header=header, comments="")


class Lab:
    """A sandbox with random tables for four nodes.

    The privacy accountant is slow to import, so a run has it only with `accounts=True`. Otherwise,
    CAPS_PYTHON is the program `false`.
    """

    def __init__(self, sandbox):
        self.sandbox, self.path = sandbox, sandbox.path
        sandbox.environment["XDG_STATE_HOME"] = str(self.path / "state")
        (self.path / "s.toml").write_text(SCENARIO)
        self.x = np.random.default_rng(0).normal(size=(NODES + 1, ROWS, FEATURES))
        self.y = np.arange(ROWS) % CLASSES
        for node in range(NODES):
            self.write(node, self.x[node], self.y)
        write_table(self.path / "test.csv", self.x[-1], self.y)

    def write(self, node, features, labels):
        write_table(self.path / f"train-{node}.csv", features, labels)

    def train(self, *settings, accounts=False, flags=(), **options):
        self.sandbox.environment["CAPS_PYTHON"] = sys.executable if accounts else "false"
        return self.sandbox.train("s", *settings, flags=["--force", *flags], **options)

    def weights(self, *settings, **options):
        self.train(*settings, **options)
        return flat(max(self.path.glob("out/*.safetensors")))

    def summary(self, out="out"):
        return json.loads((self.path / out / "summary.json").read_text())


def flat(file):
    return torch.cat([tensor.flatten() for _, tensor in sorted(load_file(file).items())])


@pytest.fixture
def lab(sandbox):
    return Lab(sandbox)


def composed_epsilon(*runs):
    """Returns the epsilon of dp_accounting's RDP accountant, at a delta of 1e-5.

    Each run is a noise multiplier, a sampling rate and a number of steps.
    """
    accountant = dp_accounting.rdp.RdpAccountant()
    for noise, rate, steps in runs:
        gaussian = dp_accounting.GaussianDpEvent(noise)
        accountant.compose(dp_accounting.PoissonSampledDpEvent(rate, gaussian), steps)
    return accountant.get_epsilon(1e-5)


def rdp_epsilon(noise, rate, steps):
    return composed_epsilon((noise, rate, steps))


@pytest.mark.parametrize(
    ("settings", "factor"),
    [
        (SAMPLE, 1 / ROWS / NODES**0.5),
        ([*SAMPLE, "training.batch_size=2"], 1 / 2 / NODES**0.5),
        ([*SAMPLE, "training.batch_size=2", "training.accumulation_steps=2"], 1 / 4 / NODES**0.5),
        ([*SAMPLE, "clock.kind=real"], 1 / ROWS / NODES**0.5),
        (SERVER, 1 / NODES),
        ([*SERVER, "protocol.clients_per_round=1"], 1),
        ([*SERVER, "privacy.clip_quantile=0.5", "privacy.clip_count_noise=1.25"], 1 / NODES / 0.6),
        (CLIENTS, 1 / NODES**0.5),
    ],
)
def test_the_noise_that_reaches_the_weights(lab, settings, factor):
    """The noise is Gaussian, with a deviation of `factor` x noise multiplier x clipping norm."""
    settings = [*settings, "privacy.clip_norm=3"]
    quiet = lab.weights(*settings, NO_NOISE)
    noise = (lab.weights(*settings, "privacy.noise_multiplier=2") - quiet) / (2 * 3 * factor)
    # Six standard errors of 2,004 values, because the real clock has no seed.
    assert noise.std() == pytest.approx(1, abs=0.1)
    assert abs(noise.mean()) < 0.14
    assert (noise**4).mean() == pytest.approx(3, abs=1.4)


@pytest.mark.parametrize(
    ("settings", "rows", "share"),
    [(SAMPLE, 1, 1 / ROWS / NODES), (SERVER, ROWS, 1 / NODES), (CLIENTS, ROWS, 1 / NODES)],
)
def test_the_largest_influence_of_a_sample_or_client(lab, settings, rows, share):
    def influence(clip_norm, scale=1e4):
        results = []
        for sign in 1, -1:  # opposite outliers
            features, labels = lab.x[0].copy(), lab.y.copy()
            features[:rows] = scale * sign * features[0]
            labels[:rows] = 0
            lab.write(0, features, labels)
            results.append(lab.weights(*settings, NO_NOISE, f"privacy.clip_norm={clip_norm}"))
        return (results[0] - results[1]).norm() / share

    # Replacing a sample or client removes one and adds one, so the bound is two clipping norms.
    assert 0.099 < influence(0.1) <= 0.2 * (1 + 1e-6)
    assert influence(1e9) > 1000


def test_a_client_with_a_large_shard_or_no_finite_update_has_no_more_influence(lab):
    settings = [*SERVER, NO_NOISE, "privacy.clip_norm=0.1", "model.dtype=float32"]
    before = lab.weights(*settings, "protocol.local_steps=3")
    lab.write(0, np.tile(lab.x[0], (20, 1)) * 1e37, np.tile(lab.y, 20))
    after = lab.weights(*settings, "protocol.local_steps=3")
    assert (after - before).norm() == pytest.approx(0.1 / NODES, rel=1e-3)


def test_batches_are_poisson_samples_with_a_fixed_denominator(lab):
    lab.write(0, np.tile(lab.x[0, :1], (ROWS, 1)), np.zeros(ROWS))
    steps = ["training.steps=300", "training.batch_size=2", "checkpoint.every=1steps"]
    lab.train(*SAMPLE, *steps, "nodes.count=1", NO_NOISE, "privacy.clip_norm=1e-7")
    files = sorted(
        lab.path.glob("out/checkpoints/**/*.safetensors"), key=lambda file: (len(str(file)), file)
    )
    # All samples have the same clipped gradient, so a step's length counts them.
    sizes = torch.stack([flat(file) for file in files]).diff(dim=0).norm(dim=1) * 2 / 1e-7
    assert len(sizes) == 299
    assert (sizes - sizes.round()).abs().max() < 1e-3
    assert sizes.mean() == pytest.approx(2, abs=0.25)
    assert sizes.var() == pytest.approx(ROWS * 0.25 * 0.75, abs=0.4)
    assert (sizes < 0.5).sum() > 10


def test_clients_are_poisson_samples_and_an_empty_round_counts(lab):
    lab.train(*SERVER, "training.rounds=300", "protocol.clients_per_round=1", NO_NOISE)
    rows = lab.sandbox.metrics()
    rounds = [
        int(row["round"]) - 1 for row in rows if row["node"] != "4" and row["train_samples"] != "0"
    ]
    sizes = np.bincount(rounds, minlength=300)
    assert sizes.mean() == pytest.approx(1, abs=0.2)
    assert sizes.var() == pytest.approx(0.75, abs=0.2)
    assert (sizes == 0).sum() > 60
    assert lab.summary()["privacy"]["mechanisms"][0]["steps"] == 300


@pytest.mark.matrix(2)
@pytest.mark.parametrize("settings", [SERVER, CLIENTS])
def test_adaptive_clipping_finds_the_quantile_of_the_norms(lab, settings):
    still = ["protocol.outer_lr=1e-9", "training.rounds=150", NO_NOISE]
    adaptive = ["privacy.clip_quantile=0.6", "privacy.clip_count_noise=1e-6"]
    for node in range(NODES):  # equal rows, whose update has a norm of about 20 * 10^node
        lab.write(node, np.tile(lab.x[0, :1], (ROWS, 1)) * 10**node, np.ones(ROWS))
    lab.train(*settings, *still, *adaptive, "privacy.clip_lr=0.5", "optimizer.lr=1e-3")
    with open(lab.path / "out/protocol.csv") as file:
        norms = [float(row["value"]) for row in csv.DictReader(file) if "clip_norm" in row.values()]
    # In the first round, all but the two small updates are clipped.
    assert norms[0] == pytest.approx(np.exp(-0.5 * (0.5 - 0.6)))
    assert 1.5 < norms[-1] < 5


@pytest.mark.parametrize(("accountant", "expected"), [("rdp", 0.922), ("pld", 0.834)])
def test_reference_epsilon_of_dp_sgd(lab, accountant, expected):
    data = ["data.name=least_squares", "data.rows=250", "model.name=least_squares"]
    (lab.path / "s.toml").write_text("nodes.count = 1\noptimizer.lr = 1e-4")
    length = ["training.batch_size=1", "training.epochs=15", "evaluation.every=15"]
    privacy = ["privacy.noise_multiplier=1.3", f"privacy.accountant={accountant}"]
    output = lab.train("privacy.level=sample", *data, *length, *privacy, accounts=True)
    assert lab.summary()["epsilon"] == pytest.approx(expected, abs=1e-3)
    assert float(lab.sandbox.metrics()[-1]["epsilon"]) == lab.summary()["epsilon"]
    assert f"epsilon {expected:.2f}" in output
    assert "protects nobody" in output


@pytest.mark.matrix(2)
@pytest.mark.parametrize(("accountant", "expected"), [("rdp", 7.904), ("pld", 7.047)])
def test_reference_epsilon_of_dp_fedavg(lab, accountant, expected):
    (lab.path / "s.toml").write_text("data.name = 'synthetic'\nmodel.name = 'logistic'")
    sampling = ["nodes.count=100", "protocol.clients_per_round=10", "training.rounds=100"]
    privacy = ["privacy.noise_multiplier=1", f"privacy.accountant={accountant}"]
    lab.train(*SERVER, *sampling, *privacy, "evaluation.every=50", accounts=True)
    assert lab.summary()["epsilon"] == pytest.approx(expected, abs=1e-3)
    lab.sandbox.command("report", "out")
    assert f"{expected:.3f}" in (lab.path / "out/report.html").read_text()


def test_each_node_gets_the_noise_for_the_target(lab):
    lab.write(0, np.tile(lab.x[0], (4, 1)), np.tile(lab.y, 4))
    length = ["training.steps=20", "training.batch_size=2"]
    lab.train(*SAMPLE, *length, "privacy.target_epsilon=2", accounts=True)
    large, small = lab.summary()["privacy"]["mechanisms"]
    assert (large["sampling_rate"], small["sampling_rate"]) == (1 / 16, 1 / 4)
    for mechanism in large, small:
        assert (
            1.99 < rdp_epsilon(mechanism["noise_multiplier"], mechanism["sampling_rate"], 20) <= 2
        )
    assert "stopping" not in lab.summary()
    output = lab.sandbox.command("resume", "out", "--set=training.steps=30", code=2)
    assert "has spent privacy.target_epsilon" in output


@pytest.mark.matrix(2)
@pytest.mark.parametrize(
    ("settings", "noise"),
    [
        ([*SAMPLE, "training.steps=200", "evaluation.every=7steps"], 8),
        ([*SAMPLE, "protocol.name=async_sgd", "training.steps=200", "evaluation.every=7steps"], 8),
        ([*SERVER, "training.rounds=200"], 8),
        ([*CLIENTS, "training.rounds=200"], 4),
    ],
)
def test_a_run_stops_at_its_budget(lab, settings, noise):
    budget = ["privacy.noise_multiplier=8", "privacy.max_epsilon=3"]
    lab.train(*settings, *budget, accounts=True)
    summary = lab.summary()
    steps = summary["privacy"]["mechanisms"][0]["steps"]
    assert summary["stopping"]["reason"] == "epsilon"
    assert summary["stopping"]["step"] <= NODES * (steps + 7)
    assert summary["epsilon"] == pytest.approx(rdp_epsilon(noise, 1, steps))
    assert summary["epsilon"] <= 3 < rdp_epsilon(noise, 1, steps + 1)


def test_without_the_accountant_a_run_records_the_mechanism(lab):
    output = lab.train(*SAMPLE, "training.batch_size=2", "privacy.noise_multiplier=2")
    assert "epsilon was not computed" in output
    privacy = lab.summary()["privacy"]
    assert privacy["epsilon"] is None
    assert privacy["mechanisms"] == [
        {
            "noise_multiplier": 2,
            "sensitivity": 1,
            "sampling_rate": 0.25,
            "steps": 1,
            "epsilon": None,
        }
    ]
    lab.train(*SAMPLE, "privacy.target_epsilon=1", code=2)


def test_no_landscape_shows_the_training_loss(lab):
    lab.train(*SAMPLE, NO_NOISE)
    lab.sandbox.environment["CAPS_PYTHON"] = sys.executable
    assert "use --split test" in lab.sandbox.command("landscape", "out", code=2)


def test_check_predicts_epsilon(lab):
    settings = [f"--set={setting}" for setting in [*SAMPLE, "privacy.noise_multiplier=2"]]
    assert f"epsilon {rdp_epsilon(2, 1, 1):.4g}" in lab.sandbox.command(
        "check", "s.toml", *settings
    )


@pytest.mark.parametrize("settings", [SAMPLE, SERVER, CLIENTS])
def test_losses_norms_and_digests_are_withheld(lab, settings):
    def released(*settings):
        lab.train(*settings)
        with contextlib.closing(sqlite3.connect(lab.path / "out/run.caps")) as recording:
            events = recording.execute("SELECT count(loss), count(norm) FROM event")
            counts = events.fetchone()
        files = b"".join(file.read_bytes() for file in lab.path.glob("out/*") if file.is_file())
        losses = [row["train_loss"] + row["train_acc"] for row in lab.sandbox.metrics()]
        return [*map(bool, counts), any(losses), b"data_digest" in files]

    assert not any(released(*settings, "privacy.noise_multiplier=1"))
    assert all(released(*(setting for setting in settings if not setting.startswith("privacy"))))


@pytest.mark.parametrize(
    ("settings", "error"),
    [
        ([*SERVER, "protocol.weighting=samples"], "weights by shard size"),
        ([*SERVER, "protocol.aggregation=median"], "calibrated for the mean"),
        ([*SERVER, "protocol.name=scaffold"], "needs synchronous rounds"),
        ([*SERVER, "protocol.name=fedbuff"], "needs synchronous rounds"),
        ([*SAMPLE, "privacy.level=client"], "needs synchronous rounds"),
        ([*SERVER, "model.tensors={'*bias'='personal'}"], "released without noise"),
        ([*SERVER, "privacy.clip_quantile=0.5", "privacy.clip_count_noise=0.5"], "must exceed"),
        ([*SAMPLE, "protocol.name=sync_sgd", "protocol.compressor=caps"], "training loss"),
        ([*SAMPLE, "training.drop_last=true"], "no last one"),
        ([*SAMPLE, "privacy.noise_multiplier=0"], "needs noise"),
        ([*SAMPLE, "privacy.target_epsilon=1"], "conflicts with privacy.target_epsilon"),
        ([*SAMPLE, "privacy.noise_at=clients"], 'requires privacy.level = "client"'),
        ([*SAMPLE, "privacy.level=none"], "requires privacy.level"),
        ([*SAMPLE, "privacy.ledger=../x"], "letters, digits"),
    ],
)
def test_what_voids_the_guarantee_is_refused(lab, settings, error):
    assert error in lab.train("privacy.noise_multiplier=1", *settings, code=2)


@pytest.mark.parametrize("settings", [SAMPLE, SERVER])
@pytest.mark.parametrize(
    ("setting", "error"),
    [("model.name=resnet18", "replace batch normalization"), ("partition.kind=shared", "disjoint")],
)
def test_batch_normalization_and_shared_samples_are_refused(lab, settings, setting, error):
    (lab.path / "s.toml").write_text("data.name = 'fashion_mnist'")
    assert error in lab.train(*settings, setting, "privacy.noise_multiplier=1", code=2)


@pytest.mark.matrix(4)
@pytest.mark.parametrize(
    "protocol",
    PROTOCOLS.split(),
)
def test_a_simulation_of_dp_sgd_repeats_exactly(lab, protocol):
    is_federated = protocol.startswith(("fed", "scaffold"))
    length = "training.rounds=3" if is_federated else "training.epochs=3"
    settings = ["privacy.level=sample", "privacy.noise_multiplier=1", f"protocol.name={protocol}"]
    settings += [length, "training.batch_size=2", "optimizer.lr=0.01"]
    settings += ["protocol.piw=1"] if protocol == "admm_isvr" else []
    assert torch.equal(lab.weights(*settings), lab.weights(*settings, threads=2))
    lab.sandbox.command("replay", "out/run.caps", "--verify")


@pytest.mark.matrix(2)
@pytest.mark.parametrize("settings", [SERVER, CLIENTS])
def test_an_extended_simulation_equals_a_longer_one(lab, settings):
    settings = [*settings, "privacy.noise_multiplier=1", "privacy.clip_quantile=0.5"]
    settings += [
        "protocol.clients_per_round=2",
        "recording.snapshot_every=1",
        "link.message_loss=0.2",
    ]
    longer = lab.weights(*settings, "training.rounds=20")
    privacy = lab.summary()["privacy"]
    lab.train(*settings, "training.rounds=12")
    assert "run snapshot after" in lab.sandbox.command("resume", "out", "--set=training.rounds=20")
    assert torch.equal(flat(lab.path / "out/4.safetensors"), longer)
    assert lab.summary()["privacy"] == privacy


@pytest.mark.matrix(2)
@pytest.mark.parametrize("flags", [["--clock=real"], ["--processes=2"]])
def test_on_the_real_clock_nobody_can_repeat_the_noise(lab, flags):
    settings = [*SAMPLE, "privacy.noise_multiplier=1"]
    first, second = (lab.weights(*settings, flags=flags) for _ in range(2))
    assert (first - second).std() > 0.05
    assert lab.summary()["privacy"]["randomness"] == "system"
    assert "were not recorded" in lab.sandbox.command("replay", "out/run.caps", "--verify", code=2)


def test_on_the_real_clock_no_output_shows_who_was_sampled(lab):
    settings = ["training.rounds=10", "protocol.clients_per_round=2", "privacy.noise_multiplier=1"]
    lab.train(*SERVER, *settings, flags=["--processes=2"])
    assert {(row["node"], row["bytes_sent"]) for row in lab.sandbox.metrics()} == {("4", "0")}
    assert len((lab.path / "out/edges.csv").read_text().splitlines()) <= 1
    assert "uploads" not in (lab.path / "out/protocol.csv").read_text()
    assert lab.summary()["recording"]["events"] == 0


def counted(path):
    """Returns the most steps that a ledger below `path` has for a node."""
    files = path.glob("state/caps/privacy/*.ledger")
    return max(
        (int(line.split()[-1]) for file in files for line in file.read_text().splitlines()),
        default=0,
    )


def test_steps_that_a_resume_repeats_are_counted(lab):
    settings = [*SAMPLE, "training.steps=60", "privacy.noise_multiplier=1", "clock.kind=real"]
    settings += ["compute.delay=30ms", "recording.snapshot_every=0"]
    lab.sandbox.environment["CAPS_PYTHON"] = "false"

    with lab.sandbox.start(
        "--scenario=s.toml", "--out=out", *(f"--set={setting}" for setting in settings)
    ) as run:
        while counted(lab.path) < 10:
            assert run.poll() is None
            time.sleep(0.01)
        run.send_signal(signal.SIGKILL)
    before = counted(lab.path)
    assert "pass --from-start" in lab.sandbox.command("resume", "out", code=2)
    assert "from the beginning" in lab.sandbox.command("resume", "out", "--from-start")
    assert lab.summary()["privacy"]["mechanisms"][0]["steps"] == before + 60


STUDY = ["clock.kind=real", "privacy.ledger=study"]


@pytest.mark.matrix(3)
@pytest.mark.parametrize(
    ("settings", "change", "rate"),
    [
        ([*SAMPLE, "training.steps=3"], "nodes.count=3", 1),
        ([*SERVER, "training.rounds=3"], "protocol.clients_per_round=2", 0.5),
        ([*SAMPLE, "training.steps=3"], "training.batch_size=2", 0.25),
    ],
)
def test_a_ledger_composes_the_mechanisms_of_all_its_runs(lab, settings, change, rate):
    lab.train(*settings, *STUDY, "privacy.noise_multiplier=4")
    lab.train(*settings, *STUDY, "privacy.noise_multiplier=2", change, accounts=True)
    expected = composed_epsilon((4, 1, 3), (2, rate, 3))
    assert lab.summary()["epsilon"] == pytest.approx(expected)
    assert float(lab.sandbox.metrics()[-1]["epsilon"]) == pytest.approx(expected)
    other_level = [*CLIENTS, *STUDY, "privacy.noise_multiplier=2"]
    assert "cannot be composed" in lab.train(*other_level, code=2)


@pytest.mark.matrix(2)
@pytest.mark.parametrize("flags", [[], ["--processes=2"]])
def test_a_budget_covers_the_earlier_runs_of_its_ledger(lab, flags):
    lab.train(*SAMPLE, *STUDY, "training.steps=3", "privacy.noise_multiplier=4")
    later = [*SAMPLE, *STUDY, "training.steps=50", "evaluation.every=1steps"]
    later += ["privacy.noise_multiplier=8", "privacy.max_epsilon=3"]
    lab.train(*later, accounts=True, flags=flags)
    steps = counted(lab.path)
    spent, beyond = (composed_epsilon((4, 1, 3), (8, 1, count)) for count in (steps, steps + 1))
    assert spent <= 3 < beyond
    assert lab.summary()["epsilon"] == pytest.approx(spent)
    assert "beyond the budget" in lab.train(*later, accounts=True, code=2)


def test_clients_of_another_partition_are_not_composed(lab):
    settings = [*SERVER, *STUDY, "privacy.noise_multiplier=1"]
    lab.train(*settings)
    assert "cannot be composed" in lab.train(*settings, "nodes.count=3", code=2)


@pytest.mark.long
def test_resume_keeps_a_model_that_the_budget_cannot_train_again(lab):
    budget = ["privacy.noise_multiplier=5", "privacy.max_epsilon=1"]
    before = lab.weights(*SERVER, *STUDY, *budget, accounts=True)
    output = lab.sandbox.command("resume", "out", "--set=training.rounds=2", code=2)
    assert "the rest of the privacy budget" in output
    assert torch.equal(flat(lab.path / "out/4.safetensors"), before)


def test_no_run_starts_without_a_usable_ledger(lab):
    settings = [*SAMPLE, *STUDY, "privacy.noise_multiplier=1"]
    (lab.path / "state").touch()
    assert "cannot write the privacy ledger" in lab.train(*settings, code=1)
    (lab.path / "state").unlink()
    (lab.path / "state/caps/privacy").mkdir(parents=True)
    (lab.path / "state/caps/privacy/study.ledger").touch()
    assert "corrupt privacy ledger" in lab.train(*settings, code=3)
    assert not (lab.path / "out").exists()


def test_epsilon_is_unknown_after_a_resume_without_the_ledger(lab):
    lab.train(*SAMPLE, *STUDY, "training.steps=3", "privacy.noise_multiplier=1")
    (lab.path / "state/caps/privacy/study.ledger").unlink()
    lab.sandbox.environment["CAPS_PYTHON"] = sys.executable
    output = lab.sandbox.command("resume", "out", "--set=training.steps=5", "--from-start")
    assert "epsilon unknown" in output
    assert lab.summary()["epsilon"] is None


@pytest.mark.parametrize("level", [["privacy.level=sample"], CLIENTS])
def test_a_client_may_miss_a_deadline(lab, level):
    late = ["protocol.local_steps=3", "protocol.deadline=45ms", "node=[{id=1, slowdown=2}]"]
    lab.train(*ROUND, *level, "training.rounds=4", *late, NO_NOISE)
    with open(lab.path / "out/protocol.csv") as file:
        counts = [
            float(row["value"]) for row in csv.DictReader(file) if "late_clients" in row.values()
        ]
    assert counts[-1] == 4


def test_preprocessing_that_is_fitted_on_the_training_data_protects_nobody(lab):
    settings = [*SAMPLE, "nodes.count=2", "data.node_path=''", NO_NOISE]
    assert "have no noise" in lab.train(*settings, "clock.kind=real", code=2)
    lab.train(*settings)
    assert any("have no noise" in warning for warning in lab.summary()["warnings"])


class Clinic(Pair):
    """The head attacks node 1, whose host has a table of equal rows."""

    ATTACK = (*ROUND, "training.steps=0", "training.batch_size=1", "optimizer.lr=1e-3")

    def __init__(self, path, address):
        super().__init__(path, address)
        random = np.random.default_rng(1)
        self.row = random.normal(size=FEATURES)
        public = np.tile([[1.0], [-1.0]], (4, FEATURES))  # standardization changes nothing
        for side in "head", "host":
            write_table(path / side / "test.csv", public, np.arange(8) % 2)
        write_table(path / "head/train-0.csv", 0 * public, np.arange(8) % 2)
        write_table(path / "host/train-1.csv", np.tile(self.row, (8, 1)), np.zeros(8))
        assert HERE in (path / "s.toml").read_text()

    def approve(self, *settings):
        """Returns the flags of a host with a budget that approves an attack with `settings`."""
        keys = dict(setting.split("=", 1) for setting in [*self.ATTACK, *settings])
        lines = [
            f"{key} = {repr(value) if value[0].isalpha() else value}" for key, value in keys.items()
        ]
        self.write("approved.toml", "\n".join(["include = 's.toml'", *lines]))
        return ["--scenario=../approved.toml", "--max-epsilon=1"]

    @functools.cached_property
    def initial_weights(self):
        self.train(*self.ATTACK, "optimizer.lr=1e-30", code=0)
        return {name: tensor.clone() for name, tensor in self.head.weights(node=2).items()}

    def reconstruct(self, *settings, **options):
        """Returns how well the update of the weight matrix correlates with the secret row."""
        before = self.initial_weights
        self.train(*self.ATTACK, *settings, code=0, **options)
        name = max(before, key=lambda key: before[key].dim())
        update = (self.head.weights(node=2)[name] - before[name])[0]
        return abs(np.corrcoef(update, self.row)[0, 1])


@pytest.fixture
def clinic(tmp_path):
    with reserved_address() as address:
        yield Clinic(tmp_path, address)


@pytest.mark.long
@pytest.mark.parametrize("level", [["privacy.level=sample"], CLIENTS])
def test_a_head_reconstructs_a_row_only_without_privacy(clinic, level):
    assert clinic.reconstruct() > 0.999
    private = [*level, "privacy.target_epsilon=1"]
    # Chance alone gives 0.045, with the same standard deviation.
    assert clinic.reconstruct(*private, allow=clinic.approve(*private)) < 0.27


def test_a_host_enforces_its_budget_over_all_runs(clinic):
    def attack(*settings, code=5):
        return clinic.train(*clinic.ATTACK, *settings, allow=clinic.approve(*settings), code=code)

    weak = ["privacy.level=sample", "privacy.noise_multiplier=0.5", "privacy.delta=0.9"]
    assert "but its limit is 1" in attack(*weak)
    assert "to inf" in attack("privacy.level=sample", "privacy.noise_multiplier=1e-155")
    private = ["privacy.level=sample", "privacy.noise_multiplier=5", "training.batch_size=0"]
    assert rdp_epsilon(5, 1, 1) < 1 < rdp_epsilon(5, 1, 2)
    attack(*private, code=0)
    for folder in "head/cluster", "host/identity":  # a new identity gets no new budget
        shutil.rmtree(clinic.path / folder)
    clinic.create_cluster()
    assert f"epsilon from {rdp_epsilon(5, 1, 1):.4g} to" in attack(*private)
    assert f"epsilon {rdp_epsilon(5, 1, 1):.4g} of 1 is spent" in clinic.log


@pytest.mark.long
def test_an_owner_keeps_another_ledger_for_other_data(clinic):
    private = ["privacy.level=sample", "privacy.noise_multiplier=5", "training.batch_size=0"]
    (clinic.path / "other").mkdir()
    for flags, code in ([], 0), (["--ledger=../other"], 0), (["--ledger=../other"], 5):
        clinic.train(*clinic.ATTACK, *private, allow=[*clinic.approve(*private), *flags], code=code)


def test_an_error_in_private_data_stays_on_a_host_that_trusts_the_head(clinic):
    table = (clinic.path / "host/train-1.csv").read_text()
    clinic.write("host/train-1.csv", table.replace(f"{clinic.row[0]:.9g}", SECRET, 1))
    output = clinic.train("privacy.level=sample", NO_NOISE, allow=["--trust"])
    assert SECRET in clinic.log
    clinic.assert_secret_stays_on_host(output)


def test_the_epsilon_of_a_lost_host_is_unknown(clinic):
    settings = ["privacy.level=sample", "privacy.noise_multiplier=1", "protocol.name=async_sgd"]
    settings += ["training.steps=1000000", "evaluation.every=1000000steps", "compute.delay=10ms"]
    train = ["--scenario=../s.toml", "--hosts=hosts.toml", "--out=out", "--threads=1"]
    join = ["join", clinic.address, "--identity=identity", "--token-file=token", "--threads=1"]
    agent = clinic.host.start(*join, *clinic.own_files)
    with agent, clinic.head.start(*train, *(f"--set={setting}" for setting in settings)) as head:
        try:
            while counted(clinic.host.path) < 5:
                assert head.poll() is None, head.stdout.read()
                time.sleep(0.01)
            for process in [agent, *psutil.Process(agent.pid).children()]:
                with contextlib.suppress(psutil.NoSuchProcess):
                    process.kill()
            head.send_signal(signal.SIGINT)
            output = head.communicate(timeout=120)[0]
        finally:
            agent.kill()
            head.kill()
    assert "the epsilon of node 1 is unknown" in output
    assert json.loads((clinic.head.path / "out/summary.json").read_text())["epsilon"] is None


@pytest.mark.long
def test_a_head_cannot_split_a_row_into_windows_of_text(clinic):
    for name in "head/test.txt", "head/train-0.txt", "host/train-1.txt":
        clinic.write(name, "abcdefgh" * 4)
    files = f"path='{HERE}/test.txt', node_path='{HERE}/train-{{node}}.txt', node_sizes=[7, 7]"
    settings = [f"data={{name='text', context_length=4, {files}}}", "privacy.level=sample"]
    settings += ["model={name='gpt', layers=1, heads=1, width=8}", "privacy.noise_multiplier=50"]
    allow = clinic.approve("privacy.level=sample", "privacy.noise_multiplier=50")
    assert "data.name, " in clinic.train(*clinic.ATTACK, *settings, allow=allow)
