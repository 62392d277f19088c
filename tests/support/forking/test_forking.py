"""A fork must behave like a new process, and each use must find its server. Run it with ctest."""

import os
import signal
import subprocess
import sys
from pathlib import Path

import psutil
import pytest

PROGRAM = os.environ["CAPS_RUNTIME"]
NEW = os.environ | {"CAPS_TEST_NO_FORK": "1"}
#: Only a fork has PyTorch before it imports it.
IS_FORK = "import sys; print('torch' in sys.modules)"
STATE = """
import os, signal, sys
print(__name__, sys.argv, sys.path, os.getcwd(), os.environ["WORDS"], input())
print(sorted(os.listdir("/proc/self/fd")), signal.getsignal(signal.SIGHUP), file=sys.stderr)
open("unclosed", "w").write("flushed")
sys.exit(3)
"""


def python(*arguments, **options):
    return subprocess.run([sys.executable, *arguments], capture_output=True, text=True, **options)


def test_only_a_matching_client_gets_a_fork():
    assert python("-c", IS_FORK).stdout == "True\n"
    for options in [
        {"env": NEW},
        {"env": os.environ | {"OMP_NUM_THREADS": "2"}},
        {"umask": 0o137},
    ]:
        assert python("-c", IS_FORK, **options).stdout == "False\n"
    assert python("-I", "-c", IS_FORK).stdout == "False\n"


def test_a_second_test_run_leaves_the_servers_of_the_first():
    start = Path(PROGRAM).with_name("start_servers")
    other = os.environ | {"OMP_NUM_THREADS": "3"}  # so that its servers cannot serve this run
    subprocess.run(["sh", "-c", '"$0" && true', start], env=other, check=True)
    assert python("-c", IS_FORK).stdout == "True\n"


@pytest.mark.parametrize("command", [["-c", STATE], ["-u", "-m", "state"], ["-B", "state.py"]])
def test_a_fork_has_the_state_of_a_new_interpreter(tmp_path, command):
    (tmp_path / "state.py").write_text(STATE)

    def run(environment):
        with open(os.devnull) as extra:
            result = python(
                *command,
                "",
                "two\nlines",
                cwd=tmp_path,
                env=environment | {"WORDS": "a=b c"},
                input="typed\n",
                pass_fds=[extra.fileno()],
                preexec_fn=lambda: signal.signal(signal.SIGHUP, signal.SIG_IGN),
            )
        assert (tmp_path / "unclosed").read_text() == "flushed"
        return result.returncode, result.stdout, result.stderr

    forked = run(os.environ)
    assert forked == run(NEW)
    assert forked[0] == 3


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_a_signal_to_the_client_ends_the_fork(number):
    command = [sys.executable, "-u", "-c", "import os, signal; print(os.getpid()); signal.pause()"]
    with subprocess.Popen(command, stdout=subprocess.PIPE) as client:
        fork = psutil.Process(int(client.stdout.readline()))
        assert fork.pid != client.pid
        client.send_signal(number)
    assert client.returncode == -number
    fork.wait(60)


def test_the_program_and_its_executors_are_forks(tmp_path):
    """This fails if start_servers.sh.in lacks a variable that the program sets."""
    (tmp_path / "task.py").write_text(
        "import os, psutil\n"
        "executor = psutil.Process()\n"
        "program = psutil.Process(int(executor.parent().name().removeprefix('caps:')))\n"
        "open('found', 'w').write(f'{executor.cmdline()[1]} {len(program.cmdline())}')\n"
    )
    (tmp_path / "s.toml").write_text('[nodes]\ncount = 2\n[task]\npython = "task.py:task"\n')
    subprocess.run([PROGRAM, "--scenario=s.toml"], cwd=tmp_path)
    server = Path(__file__).with_name("python_server.py")
    assert (tmp_path / "found").read_text() == f"{server} 1"
