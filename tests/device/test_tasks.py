"""Python tasks on a real GPU: they repeat, replay, resume, stay private, and name their GPU.

CAPS_RUNTIME names the program, and CAPS_PYTHON the interpreter of its executors. A failed test
shows each command with its output. The tests are independent, so run them with ``pytest -n``.
"""

import contextlib
import json
import os
import shutil
import sqlite3
import subprocess
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import torch

pytestmark = pytest.mark.skipif(not torch.cuda.is_available(), reason="needs a GPU")

TASKS = Path(__file__).resolve().with_name("gpu_tasks.py")
WITHOUT_GPU = {"CUDA_VISIBLE_DEVICES": ""}
SCENARIO = """
nodes.count = 3
training.batch_size = 8
"""
SHORT = "training.steps=4"
BFLOAT16, FLOAT16 = "task.autocast=bfloat16", "task.autocast=float16"
DILOCO = ["protocol.name=diloco", "protocol.local_steps=2"]
NOISE = ["privacy.noise_multiplier=1", "privacy.clip_norm=1"]
DP_SGD = ["privacy.level=sample", *NOISE]
#: An operator without a deterministic kernel.
WARPING = "grid_sampler_2d_backward"
INTERRUPTED = 130


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("task.toml").write_text(SCENARIO)


def command(*arguments, code=0, variables=None, pid_file=None):
    """Returns the output in one line. With `code` None, the command must fail."""
    with subprocess.Popen(
        [os.environ["CAPS_RUNTIME"], *map(str, arguments)],
        env=os.environ | {"CAPS_NO_WRAP": "1"} | (variables or {}),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    ) as process:
        if pid_file:
            Path(pid_file).write_text(str(process.pid))
        try:
            output = process.communicate(timeout=200)[0]
        except subprocess.TimeoutExpired:
            process.kill()
            output = process.communicate()[0] + "\n(timed out)"
    print("$", *arguments, variables or "", f"\n{output}(exit code {process.returncode})")
    assert process.returncode > 0 if code is None else process.returncode == code, output
    return " ".join(output.split())


def flags(task, *settings):
    return [f"--set={setting}" for setting in (f"task.python={TASKS}:{task}", *settings)]


def train(name, task, *settings, threads=1, **options):
    common = "--scenario=task.toml", f"--out={name}", f"--threads={threads}", "--quiet"
    return command(*common, *flags(task, *settings), **options)


def verify(name, **options):
    return command("replay", name, "--verify", "--trust", "--threads=1", **options)


def together(*jobs):
    with ThreadPoolExecutor(len(jobs)) as pool:
        return [future.result() for future in list(map(pool.submit, jobs))]


def weights_of(run):
    """Reads the float32 and int64 tensors of a run's files, by file and name."""
    result = {}
    for file in sorted(Path(run).glob("*.safetensors")):
        content = bytearray(file.read_bytes())
        start = 8 + int.from_bytes(content[:8], "little")
        for name, entry in json.loads(content[8:start]).items():
            if dtype := {"F32": torch.float32, "I64": torch.int64}.get(entry.get("dtype")):
                first, end = (start + offset for offset in entry["data_offsets"])
                result[f"{file.stem}/{name}"] = torch.frombuffer(content[first:end], dtype=dtype)
    assert result, f"{run} has no weights"
    return result


def assert_same_weights(first, second, tolerance=0.0):
    ours, theirs = weights_of(first), weights_of(second)
    assert ours.keys() == theirs.keys()
    errors = {name: (ours[name] - theirs[name]).abs().max().item() for name in ours}
    wrong = {name: error for name, error in errors.items() if not error <= tolerance}
    assert not wrong, f"{first} and {second} differ in {len(wrong)} of {len(ours)}: {wrong}"


def recorded_gpu(run):
    with contextlib.closing(sqlite3.connect(f"file:{run}/run.caps?mode=ro", uri=True)) as file:
        return dict(file.execute("SELECT key, value FROM meta")).get("gpu")


def own_gpu():
    version = torch.backends.cudnn.version()
    cudnn = f"{version // 10000}.{version // 100 % 100}.{version % 100}"
    return f"{torch.cuda.get_device_name()}, CUDA {torch.version.cuda}, cuDNN {cudnn}"


#: The task, its settings and the packages that it needs. The slowest come first.
REPEATED = {
    "compiled": ("compiled", [FLOAT16], []),
    "llama_lora": ("llama", ["task.options.lora=true", *DILOCO], ["transformers", "peft"]),
    "llama_bfloat16": ("llama", [BFLOAT16], ["transformers"]),
    "alexnet": ("alexnet", [], ["torchvision"]),
    "attention": ("attention", [], []),
    "attention_bfloat16": ("attention", [BFLOAT16], []),
    "attention_strict": ("attention", ["task.options.strict=true"], []),
    "pooling": ("pooling", ["training.accumulation_steps=2"], []),
    "fused_channels_last": ("fused_channels_last", [], []),
    "all_on_device": ("all_on_device", [], []),
    "lstm_float16": ("recurrent", [FLOAT16], []),
    "lstm_flattens": ("recurrent", ["task.options.flattens=true", *DILOCO], []),
}


@pytest.mark.parametrize("case", REPEATED)
def test_a_run_repeats_and_replays_without_a_warning(case):
    task, settings, packages = REPEATED[case]
    for package in packages:
        pytest.importorskip(package)
    outputs = together(
        lambda: (train("one", task, SHORT, *settings), verify("one"))[0],
        lambda: train("three", task, SHORT, *settings, threads=3),
    )
    assert_same_weights("one", "three")
    assert outputs == ["", ""]
    assert recorded_gpu("one") == own_gpu()


def test_an_operator_without_a_deterministic_kernel_is_named_once_and_recorded():
    settings = SHORT, "task.options.warps=true"
    outputs = together(
        lambda: train("one", "attention", *settings),
        lambda: train("three", "attention", *settings, threads=3),
    )
    for output in outputs:
        assert output.count("warning") == output.count(WARPING) == 1, output
    assert_same_weights("one", "three")  # attention is deterministic all the same
    refusal = verify("one", code=None)
    assert "cannot be verified" in refusal and WARPING in refusal, refusal


def test_a_task_in_strict_mode_fails_at_such_an_operator():
    options = "task.options={warps=true, strict=true}"
    output = train("run", "attention", SHORT, options, code=None)
    assert WARPING in output and "does not have a deterministic implementation" in output, output


def test_a_stopped_run_resumes_with_the_same_bits_and_also_without_a_gpu():
    length = "training.steps=30"
    train("whole", "stopping", length)
    train("stopped", "stopping", length, code=INTERRUPTED, pid_file="pid")
    Path("pid").unlink()
    shutil.copytree("stopped", "moved")
    resume = "--trust", "--threads=2"
    here, there = together(
        lambda: command("resume", "stopped", *resume),
        lambda: command("resume", "moved", *resume, variables=WITHOUT_GPU),
    )
    assert "from the run snapshot" in here and "warning" not in here, here
    assert_same_weights("stopped", "whole")
    assert f"recorded on {own_gpu()}, but this process computes on the CPU" in there, there
    assert recorded_gpu("moved") == f"{own_gpu()}, then the CPU"
    for run in "whole", "moved":
        assert weights_of(run)["0/1.num_batches_tracked"].tolist() == [30]


def test_a_replay_on_other_hardware_explains_its_difference():
    train("run", "fused_channels_last", SHORT)
    output = verify("run", code=None, variables=WITHOUT_GPU)
    assert f"recorded on {own_gpu()}, but this process computes on the CPU" in output, output


def test_dp_sgd_accepts_a_deep_cnn():
    train("run", "deep_cnn", "training.steps=1", *DP_SGD)


@pytest.mark.parametrize(
    "settings",
    [
        [*DP_SGD, "training.steps=3", "training.batch_size=16"],
        [
            *("privacy.level=client", "privacy.noise_at=clients", *NOISE),
            *("protocol.name=fedavg", "training.rounds=2"),
        ],
    ],
    ids=["sample", "client"],
)
def test_a_device_side_assertion_counts_as_zero_in_a_private_run(settings):
    # Only the real clock hides failures. Its noise and batches are secret, so make them not matter.
    settings = [*settings, "clock.kind=real", "privacy.noise_multiplier=1e-12"]
    settings += ["training.batch_size=0"]
    on_gpu, on_cpu = together(
        lambda: train("gpu", "with_a_bad_sample", *settings),
        lambda: train("cpu", "with_a_bad_sample", *settings, variables=WITHOUT_GPU),
    )
    assert "as zero" in on_cpu, "no batch has the bad sample"
    assert "as zero" in on_gpu, on_gpu
    assert_same_weights("gpu", "cpu", tolerance=1e-4)


def test_nodes_that_do_not_fit_on_the_gpu_keep_their_vectors_on_the_host():
    settings = "nodes.count=12", "training.steps=2", "training.batch_size=4", "recording.level=off"
    together(
        lambda: train("full", "wide", *settings, "task.options.gpu_bytes=500_000_000"),
        lambda: train("roomy", "wide", *settings),
    )
    assert_same_weights("full", "roomy", tolerance=1e-3)
    for run, device in ("full", "cpu"), ("roomy", "auto"):
        assert tomllib.loads(Path(run, "scenario.toml").read_text())["model"]["device"] == device


def estimate(*arguments):
    output = command("check", "task.toml", "--trust", "--json", "--threads=1", *arguments)
    return json.loads(output[output.index("{") :])["estimate"]["gpu_memory_bytes"]


def test_check_estimates_the_gpu_memory_of_a_task():
    vector = 4 * 2048 * 2048
    few, many, text = together(
        lambda: estimate(*flags("wide", SHORT)),
        lambda: estimate(*flags("wide", SHORT, "nodes.count=6")),
        lambda: command("check", "task.toml", "--trust", *flags("wide", SHORT)),
    )
    # A node keeps its weights, its gradient, the two moments of Adam, and what it has sent.
    assert 3 * 4 <= (many - few) / vector <= 3 * 8
    assert 3 * 4 + 5 < few / vector < 3 * 8 + 30
    assert "# GPU memory:" in text and own_gpu() in text, text


def test_a_built_in_model_has_an_estimate_and_names_its_gpu():
    Path("task.toml").write_text(
        SCENARIO
        + """
        training.steps = 2
        model = { name = "resnet18", device = "cuda" }
        data = { name = "synthetic", channels = 3, height = 32, width = 32, train = 48, test = 8 }
        """
    )
    needed, _ = together(estimate, lambda: command("--scenario=task.toml", "--out=run", "--quiet"))
    assert 3 * 2 < needed / (4 * 11.2e6) < 60
    assert recorded_gpu("run") == own_gpu()
