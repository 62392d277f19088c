"""The steps of a new user, which tests/wheel/run executes on a bare system without a network.

Its arguments are the system's file of trusted certificates and the environment of the build.
"""

import json
import os
import pty
import re
import shutil
import signal
import ssl
import subprocess
import sys
import threading
from contextlib import suppress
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
    assert "dirty_decay_ms:-1" in shell("MALLOC_CONF=confirm_conf:true caps_runtime --version")


def check_bundle(prefix):
    files = {str(file): file.locate() for file in metadata.files("caps_runtime")}
    for package in ("caf", "cli11", "gcc", "libcsv", "openssl"):
        assert any(f".dist-info/licenses/{package}/" in name for name in files), package
    libraries = [file for name, file in files.items() if re.match(r"caps_runtime/lib/lib", name)]
    assert libraries and not any("torch" in library.name for library in libraries)
    # A cluster's modules may provide other libraries of the same names.
    Path("modules").mkdir()
    for library in libraries:
        paths = re.findall(re.escape(os.fsencode(prefix)) + b"[^\0]*", library.read_bytes())
        assert all(path.endswith((b".cpp", b".hpp")) for path in paths), paths  # in error messages
        Path("modules", library.name).touch()
    from caps_runtime import _bundle

    path = _bundle.loader_variables().get("LD_LIBRARY_PATH", "/nonexistent")
    shell(f"env LD_LIBRARY_PATH='modules:{path}' {_bundle.PROGRAM} --version")


def download_dataset(certificates):
    assert "caps_runtime download fashion_mnist" in shell(RING3, code=3)
    assert "without a network, first copy" in shell("caps_runtime download fashion_mnist", code=3)
    server = HTTPServer(("127.0.0.1", 8000), partial(SimpleHTTPRequestHandler, directory="mirror"))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain("mirror.crt", "mirror.key")
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    download = "caps_runtime download fashion_mnist --mirror https://localhost:8000"
    assert "cert" in shell(download, code=3)
    certificates.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy("mirror.crt", certificates)
    shell(download)


def train_ring3():
    print(shell(f"{RING3} --out ring3"))
    assert accuracy("ring3") > 0.6


def edit_examples():
    Path("mine.toml").write_text('include = "scenarios/protocols/dsgd.toml"\ntraining.epochs = 1\n')
    assert "caps_runtime examples" in shell("caps_runtime check mine.toml", code=2)
    shell("caps_runtime examples")
    assert "already exists" in shell("caps_runtime examples", code=2)
    Path("mine.study.toml").write_text(
        'base = "mine.toml"\ntune = {"optimizer.lr" = [0.01, 0.1]}\n'
    )
    output = shell("caps_runtime study mine.study.toml --set data.samples_per_node=64")
    assert "study.html" in output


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


def load_plugin():
    """A plugin of the source build must find the wheel's libraries."""
    shell(f"{RING3} --set data.samples_per_node=64 --out plugin --plugin ./test_algorithms.so")


def debugger_output(terminal_type):
    ours, theirs = pty.openpty()
    command = ["env", f"TERM={terminal_type}", "caps_runtime", "replay", "ring3"]
    output = b""
    with subprocess.Popen(command, stdin=theirs, stdout=theirs, stderr=theirs) as debugger:
        os.close(theirs)
        os.write(ours, b"quit\n")
        with suppress(OSError):  # the debugger has closed the terminal
            while block := os.read(ours, 4096):
                output += block
    os.close(ours)
    assert debugger.returncode == 0, output
    return output


def debug_on_terminal():
    assert b"dumb terminal" in debugger_output("no-such-terminal")
    assert b"dumb terminal" not in debugger_output("xterm")


def view():
    with subprocess.Popen(["caps_runtime", "viewer", "ring3"], stdout=subprocess.PIPE) as viewer:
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
    check_bundle(prefix=sys.argv[2])
    download_dataset(certificates=Path(sys.argv[1]))
    train_ring3()
    edit_examples()
    train_python_task()
    load_plugin()
    debug_on_terminal()
    view()
    write_report()
    draw_landscape()
