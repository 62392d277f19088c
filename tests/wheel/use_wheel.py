"""The steps of a new user, which tests/wheel/run executes on a bare system without a network."""

import json
import os
import shutil
import signal
import struct
import subprocess
import sys
import threading
import zlib
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from importlib import metadata
from pathlib import Path
from urllib.request import Request, urlopen

RING3 = "caps_runtime --scenario scenarios/ring3.toml --set training.epochs=1"
TASK = """
import torch
import caps_runtime as caps

def make_task():
    x = torch.randn(512, 2)
    points = torch.utils.data.TensorDataset(x, (x[:, 0] > 0).long())
    return caps.Task(torch.nn.Linear(2, 2), points, points)
"""


def shell(command, code=0):
    """Checks the exit code and returns the output."""
    print("$", command, flush=True)
    result = subprocess.run(command, shell=True, capture_output=True, text=True, timeout=900)
    output = result.stdout + result.stderr
    assert result.returncode == code, output
    return output


def accuracy(run):
    return json.loads(Path(run, "summary.json").read_text())["mean_test_acc"]


def install_beside_torch():
    assert not any(map(shutil.which, ["cc", "c++", "gcc", "clang"]))
    torch_files = metadata.distribution("torch").read_text("RECORD")
    shell("pip install --no-index caps_runtime-*.whl")
    assert metadata.distribution("torch").read_text("RECORD") == torch_files
    version = shell("caps_runtime --version")
    print(version, "with PyTorch", metadata.version("torch"), "on Python", sys.version)
    assert "OpenBLAS" in version
    assert "dirty_decay_ms:-1" in shell("MALLOC_CONF=confirm_conf:true caps_runtime --version")


def train_ring3():
    assert "caps_runtime download fashion_mnist" in shell(RING3, code=3)
    assert "without a network, first copy" in shell("caps_runtime download fashion_mnist", code=3)
    server = HTTPServer(("127.0.0.1", 8000), partial(SimpleHTTPRequestHandler, directory="mirror"))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    shell("caps_runtime download fashion_mnist --mirror http://localhost:8000")
    print(shell(f"{RING3} --out ring3"))
    assert accuracy("ring3") > 0.6


def edit_examples():
    Path("mine.toml").write_text('include = "scenarios/dsgd.toml"\ntraining.epochs = 1\n')
    assert "caps_runtime examples" in shell("caps_runtime check mine.toml", code=2)
    shell("caps_runtime examples")
    assert "already exists" in shell("caps_runtime examples", code=2)
    Path("mine.study.toml").write_text(
        'base = "mine.toml"\nseeds = [1]\n[[table]]\ntitle = "rates"\n'
        'grid = {"optimizer.lr" = [0.01, 0.1]}\n'
    )
    output = shell("caps_runtime study mine.study.toml --set data.samples_per_node=64")
    assert "## rates" in output


def train_python_task():
    import caps_runtime as caps

    Path("task.py").write_text(TASK)
    Path("task.toml").write_text(
        'nodes.count = 2\ntask.python = "task.py:make_task"\n'
        "optimizer.lr = 0.5\ntraining.epochs = 5\n"
    )
    # The environment need not be active.
    program = f"PATH=/usr/bin {shutil.which('caps_runtime')}"
    shell(f"{program} --scenario task.toml --processes 2 --out task")
    assert accuracy("task") > 0.9
    run = caps.run("task.toml", out="from_python", threads=1)
    assert run.state_dict(node=0)["weight"].equal(caps.load("task").state_dict(node=0)["weight"])


def gray_png(value):
    """One pixel."""
    header = b"IHDR" + struct.pack(">IIB4x", 1, 1, 8)
    chunks = [header, b"IDAT" + zlib.compress(bytes([0, value])), b"IEND"]
    framed = (struct.pack(f">I{len(x)}sI", len(x) - 4, x, zlib.crc32(x)) for x in chunks)
    return b"\x89PNG\r\n\x1a\n" + b"".join(framed)


def train_on_image_files():
    """OpenCV must work with the stubs of its optional libraries."""
    for value in range(0, 250, 2):
        file = Path("images", "dark" if value < 125 else "light", f"{value}.png")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(gray_png(value))
    Path("images.toml").write_text(
        'nodes.count = 2\nmodel.name = "logistic"\ntraining.batch_size = 4\noptimizer.lr = 0.5\n'
        'data = {name = "image_folder", path = "images", height = 1, width = 1}\n'
    )
    shell("caps_runtime --scenario images.toml --out decoded")
    assert accuracy("decoded") > 0.8


def load_plugin():
    """A plugin of the source build must find the wheel's libraries."""
    shell("caps_runtime --scenario images.toml --out plugin --plugin ./test_algorithms.so")


def view():
    with subprocess.Popen(["caps_runtime", "view", "ring3"], stdout=subprocess.PIPE) as viewer:
        address = viewer.stdout.readline().decode().strip()
        assert b"<html" in urlopen(address).read()
        server, token = address.split("/?token=")
        headers = {"Authorization": f"Bearer {token}"}
        moment = Request(f"{server}/api/1/moment", b'{"time": 15000000}', headers)
        assert len(json.load(urlopen(moment))["nodes"]) == 3
        viewer.send_signal(signal.SIGINT)


def write_report():
    """The environment need not be active."""
    print(shell(f"PATH=/usr/bin {shutil.which('caps_runtime')} report ring3"))
    assert "<svg" in Path("ring3/report.html").read_text()


def draw_landscape():
    shell("caps_runtime landscape ring3 --directions random --grid 3 --samples 10 --png")
    assert Path("ring3/landscape/surface.png").read_bytes().startswith(b"\x89PNG")


if __name__ == "__main__":
    os.chdir(Path(__file__).parent)
    install_beside_torch()
    train_ring3()
    edit_examples()
    train_python_task()
    train_on_image_files()
    load_plugin()
    view()
    write_report()
    draw_landscape()
