"""One row moves a sum of clipped gradients by a bounded amount, even under hostile weights.

DP-SGD's guarantee rests on this bound. The weights are crafted so that one row overflows, which
must not change the gradients of the other rows. See also tasks/crafted.py.
"""

import json

import numpy as np
import pytest
import torch
from safetensors.torch import save_file

import caps_runtime as caps
from security.test_policy import HERE, pair  # noqa: F401
from tasks import crafted

CLIP_NORM = 0.01
SCENARIO = f"""
nodes.count = 2
data.node_sizes = [{crafted.ROWS}, {crafted.ROWS}]
protocol.name = "sync_sgd"
training = {{ steps = 1, batch_size = 0 }}
privacy = {{ level = "sample", noise_multiplier = 1e-12, clip_norm = {CLIP_NORM} }}
report.html = false
"""
TASK = "task.python=crafted.py:task"


@pytest.fixture
def train(sandbox):
    (sandbox.path / "s.toml").write_text(SCENARIO)
    sandbox.environment["XDG_STATE_HOME"] = str(sandbox.path / "state")
    return lambda *settings: sandbox.train("s", *settings, flags=["--force"])


def released_sums(sandbox, nodes, rows):
    """Returns each node's sum of clipped gradients in the first step, in clipping norms."""
    sums = []
    with caps.load(sandbox.path / "out", trust=True).replay(threads=1) as cursor:
        for node in range(nodes):
            cursor.goto(node=node, step=1)
            mean = torch.cat(
                [tensor.double().flatten() for tensor in cursor.gradient(node).values()]
            )
            sums.append(mean * rows / CLIP_NORM)
    return sums


def influence(sandbox):
    """Returns the distance between the two nodes' sums, in clipping norms."""
    return float(torch.dist(*released_sums(sandbox, 2, crafted.ROWS)))


@pytest.mark.matrix(4)
@pytest.mark.parametrize(
    "setting",
    [
        "task.options.dtype=float32",
        "task.options.dtype=float64",
        "task.options.dtype=bfloat16",
        "task.autocast=bfloat16",
    ],
)
def test_a_row_that_overflows_in_a_task_counts_as_zero(sandbox, train, setting):
    train(TASK, setting)
    assert influence(sandbox) == pytest.approx(1, abs=1e-3)


@pytest.mark.matrix(5)
@pytest.mark.parametrize("reaction", ["raise", "exit", "skip"])
def test_on_the_real_clock_an_exception_counts_as_zero(sandbox, train, reaction):
    train(TASK)
    expected = {name: tensor.clone() for name, tensor in sandbox.weights(node=2).items()}
    output = train(TASK, f"task.options.reaction={reaction}", "clock.kind=real")
    torch.testing.assert_close(sandbox.weights(node=2), expected, atol=1e-10, rtol=1e-5)
    assert "counts each sample as zero" in output
    assert "as zero" not in (sandbox.path / "out/log.txt").read_text()


@pytest.mark.parametrize("privacy", [[], ["privacy.level=client", "privacy.noise_at=clients"]])
def test_a_simulation_fails_with_the_error_of_the_task(sandbox, train, privacy):
    settings = TASK, "task.options.reaction=raise", "protocol.name=fedavg", *privacy
    output = sandbox.train("s", *settings, "training={rounds=1, steps=0}", code=1)
    assert "the loss is not finite" in output.rpartition("error: node")[2]


@pytest.mark.matrix(6)
@pytest.mark.parametrize("dtype", ["float32", "float64"])
@pytest.mark.parametrize("model", ["mlp", "logistic", "lenet5"])
def test_an_extreme_row_in_a_built_in_model_changes_no_other(sandbox, train, model, dtype):
    shape = (1, 28, 28) if model == "lenet5" else (2,)
    public = np.stack([np.ones(shape), -np.ones(shape)] * 8)  # standardization changes nothing
    np.savez(sandbox.path / "test.npz", x_test=public, y_test=np.arange(crafted.CLASSES))
    for node in 0, 1:
        features = np.zeros((crafted.ROWS, *shape))
        features[7] = node * 1e30
        if model == "mlp":
            features = crafted.rows(node)[0]
        np.savez(sandbox.path / f"{node}.npz", x_train=features, y_train=crafted.rows(node)[1])
    settings = ["data.name=npz", "data.path=test.npz", "data.node_path='{node}.npz'"]
    settings += [f"model.name={model}", f"model.dtype={dtype}"]
    settings += [f"model.hidden=[{crafted.HIDDEN}]"] if model == "mlp" else []
    train(*settings)
    weights = {name: tensor.clone() for name, tensor in sorted(sandbox.weights(node=2).items())}
    if model == "mlp":
        by_shape = {
            tensor.shape: tensor for tensor in crafted.crafted_weights(getattr(torch, dtype))
        }
        weights = {name: by_shape[tensor.shape] for name, tensor in weights.items()}
    else:
        first = next(tensor for tensor in weights.values() if tensor.dim() > 1)
        first.fill_(torch.finfo(first.dtype).max ** 0.44)
    save_file(weights, sandbox.path / "crafted.safetensors")
    train(*settings, "model.init_from=crafted.safetensors")
    assert 0.5 < influence(sandbox) < 2.001  # replacing a row removes one and adds one


#: The options and input shape of one model of each remaining family. The other built-in models
#: have the same kinds of layers, or batch normalization, which a private run refuses.
FAMILIES = {
    "least_squares": ([], (3,)),
    "gpt": (["layers=1", "width=16", "dropout=0.1"], None),
    "cnn1": ([], (1, 28, 28)),
    "cnn2": ([], (3, 32, 32)),
    "resnet10_gn": ([], (3, 8, 8)),
    "alexnet": ([], (3, 32, 32)),
    "vgg11": (["norm=group"], (3, 32, 32)),
}
FAMILY_ROWS = 8


def write_rows(folder, model, has_outlier):
    """Writes rows that are all equal, except for an outlier. Returns their [data] table."""
    if model == "gpt":
        context = 4
        tokens = np.zeros(FAMILY_ROWS * context + 1, np.uint16)
        tokens[::context] = 2  # so that no weights predict every token
        tokens[context + 2] = has_outlier
        (folder / "text").mkdir(exist_ok=True)
        for split in "train", "test":
            tokens.tofile(folder / "text" / f"{split}.bin")
        return f"data={{name='text', path='text', context_length={context}, vocabulary_size=4}}"
    features = np.zeros((FAMILY_ROWS, *FAMILIES[model][1]))
    labels = np.ones(FAMILY_ROWS, float if model == "least_squares" else int)
    public = {"x_test": features[:1].copy(), "y_test": labels[:1]}
    features[1] = has_outlier * 1e30
    np.savez(folder / "rows.npz", x_train=features, y_train=labels, **public)
    kind = "regression=true" if model == "least_squares" else "classes=4"
    return f"data={{name='npz', path='rows.npz', mean=[0], std=[1], {kind}}}"


@pytest.mark.long
@pytest.mark.parametrize("dtype", ["float32", "float64"])
@pytest.mark.parametrize("model", FAMILIES)
def test_an_outlier_changes_no_other_row_in_any_model_family(sandbox, train, model, dtype):
    """Compares two runs of the same node, because two nodes would draw different dropout masks."""
    settings = ["nodes.count=1", "data.node_sizes=[]", "optimizer.lr=1e-30"]
    settings += [
        f"model.{option}" for option in (f"name={model}", f"dtype={dtype}", *FAMILIES[model][0])
    ]
    train(write_rows(sandbox.path, model, has_outlier=False), *settings)
    # Enlarge the weights that read the outlier: its token's embedding, or the first layer.
    weights = {name: tensor.clone() for name, tensor in sandbox.weights(node=1).items()}
    if model == "gpt":
        del weights["lm_head.weight"]  # tied to the embedding
        reader = weights["transformer.wte.weight"][1, :1]
    else:
        [reader] = [
            tensor for tensor in weights.values() if tensor.shape[1:2] == FAMILIES[model][1][:1]
        ]
    reader.fill_(torch.finfo(reader.dtype).max ** 0.44)
    save_file(weights, sandbox.path / "crafted.safetensors")
    sums = []
    for has_outlier in False, True:
        data = write_rows(sandbox.path, model, has_outlier)
        train(data, *settings, "model.init_from=crafted.safetensors")
        # The loss of least squares is a sum, and not a mean.
        sums += released_sums(sandbox, 1, 1 if model == "least_squares" else FAMILY_ROWS)
    assert sums[0].norm() > 2.5  # losing the other rows would therefore break the bound
    assert 0.01 < torch.dist(*sums) < 2.001


def test_a_failed_step_of_a_client_leaves_its_weights_unchanged(sandbox, train):
    output = train(
        "task.python=crafted.py:task_that_fails_late",
        "protocol={name='fedavg', local_steps=3}",
        "training={rounds=1, batch_size=0}",
        "clock.kind=real",
        "privacy={level='client', noise_at='clients', noise_multiplier=1e-12, clip_norm=1}",
    )
    assert "counts each local step as zero" in output
    assert sandbox.weights(node=2)["weight"].abs().max() < 1e-9


@pytest.mark.long
@pytest.mark.parametrize(
    ("privacy", "has_step"),
    [
        ("level='client', noise_at='clients'", "false"),
        ("level='client', noise_at='clients'", "true"),
        ("level='sample'", "false"),
    ],
)
def test_a_head_does_not_learn_that_a_pass_has_failed(pair, privacy, has_step):  # noqa: F811
    pair.write(
        "s.toml",
        f"""
        nodes.count = 2
        data.node_sizes = [{crafted.ROWS}, {crafted.ROWS}]
        protocol = {{ name = "fedavg", local_steps = 2 }}
        training = {{ rounds = 1, batch_size = 0 }}
        privacy = {{ {privacy}, noise_multiplier = 50, clip_norm = 1e-30 }}
        task.python = "{HERE}/crafted.py:task"
        task.options = {{ reaction = "raise", has_step = {has_step} }}
        report.html = false
        """,
    )
    pair.train(allow=["--scenario=../s.toml", "--max-epsilon=1", "--allow-code=."], code=0)
    assert "as zero for which the task raises ValueError" in pair.log
    summary = (pair.head.path / "out/summary.json").read_text()
    assert json.loads(summary)["status"] == "ok"
    assert "as zero" not in summary
