"""Built-in models on the device CAPS_TEST_DEVICE: "cuda", or the emulated "privateuseone"."""

import json
import os
import signal
import time
from pathlib import Path

import pytest
from emulated_runs import PLUGIN, command, start

DEVICE = os.environ.get("CAPS_TEST_DEVICE", "privateuseone")
SCENARIOS = Path(__file__).resolve().parents[2] / "scenarios"
RING3 = SCENARIOS / "ring3.toml"
#: The emulated device is a plugin.
FLAGS = [] if DEVICE == "cuda" else [PLUGIN]
IMAGES = 'data={name="synthetic", channels=3, height=32, width=32, train=96, test=32}'

needs_gpu = pytest.mark.skipif(DEVICE != "cuda", reason="needs a GPU")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def arguments(scenario, out, *settings, device=DEVICE):
    settings = [f"--set={setting}" for setting in (*settings, f"model.device={device}")]
    return [f"--scenario={scenario}", f"--out={out}", *FLAGS, *settings]


def weights(out):
    result = {file.name: file.read_bytes() for file in Path(out).glob("*.safetensors")}
    assert result
    return result


def summary(out):
    return json.loads(Path(out, "summary.json").read_text())


def assert_repeats(scenario, *settings, threads=(1, 4)):
    for count in threads:
        command(*arguments(scenario, count, *settings), f"--threads={count}")
        assert weights(str(count)) == weights("1")
    command("replay", "--verify", "1", *FLAGS)


@needs_gpu
def test_ring3_repeats_and_has_the_accuracy_of_the_cpu():
    assert_repeats(RING3, threads=(1, 2, 8))
    command(*arguments(RING3, "cpu", device="cpu"))
    gpu, cpu = (summary(out)["mean_test_acc"] for out in ("1", "cpu"))
    print(f"ring3: {gpu} on the GPU, {cpu} on the CPU")
    assert gpu == pytest.approx(cpu, abs=0.005)


@pytest.mark.parametrize("name", sorted(file.stem for file in SCENARIOS.glob("protocols/*.toml")))
def test_each_protocol_repeats(name):
    scenario = SCENARIOS / f"protocols/{name}.toml"
    length = "rounds=2" if "\nrounds" in scenario.read_text() else "epochs=2"
    assert_repeats(scenario, "data.samples_per_node=200", f"training.{length}")


@pytest.mark.parametrize(
    "name", ["top_k", "random_k", "half", "quantize8", "quantize4", "sign", "powersgd", "caps"]
)
def test_each_compressor_repeats(name):
    protocol = f"protocol={{name='allreduce_sgd', compressor='{name}'}}"
    assert_repeats(RING3, protocol, "data.samples_per_node=200", "training.epochs=1")


@needs_gpu
@pytest.mark.parametrize(
    "name", ["mlp", "cnn2", "alexnet", "vgg11", "resnet18", "resnet50", "resnet10_gn"]
)
def test_each_image_model_repeats(name):
    assert_repeats(RING3, IMAGES, f"model={{name='{name}'}}", "training.epochs=1")


@needs_gpu
def test_the_transformer_repeats():
    Path("text").write_text(Path(__file__).read_text() * 20)
    data = f"data={{name='text', path='{Path('text').resolve()}'}}"
    assert_repeats(RING3, data, "model={name='gpt'}", "training={steps=6, batch_size=4}")


def test_processes_a_cpu_node_and_the_real_clock():
    short = "data.samples_per_node=200", "training.epochs=1"
    command(*arguments(RING3, "one", *short))
    command(*arguments(RING3, "three", *short), "--processes=3")
    assert weights("three") == weights("one")
    command(*arguments(RING3, "mixed", *short, "node=[{id=1, device='cpu'}]"))
    command("replay", "--verify", "mixed", *FLAGS)
    command(*arguments(RING3, "real", *short), "--clock=real")
    assert summary("real")["status"] == "ok"


@needs_gpu
def test_a_stopped_run_resumes_on_the_gpu_and_on_a_cpu():
    longer = "data.samples_per_node=2000", "training.epochs=12"
    command(*arguments(RING3, "whole", *longer))
    for out in ("gpu", "cpu"):
        with start(*arguments(RING3, out, *longer)) as run:
            metrics = Path(out, "metrics.csv")
            while run.poll() is None and not (metrics.exists() and metrics.stat().st_size):
                time.sleep(0.01)
            run.send_signal(signal.SIGTERM)
            assert run.wait() != 0, run.stdout.read()
    command("resume", "gpu")
    assert weights("gpu") == weights("whole")
    command("resume", "cpu", CUDA_VISIBLE_DEVICES="")
    resumed, whole = (summary(out)["mean_test_acc"] for out in ("cpu", "whole"))
    assert resumed == pytest.approx(whole, abs=0.02)
