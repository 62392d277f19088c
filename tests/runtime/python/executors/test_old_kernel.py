"""Runs under a seccomp filter that hides the system calls which Linux 3.17 did not have."""

import ctypes
import errno
import os
import platform
import struct
import subprocess
from concurrent.futures import ThreadPoolExecutor

import psutil
import pytest

from faults.test_recovery import wait_for

pytestmark = pytest.mark.skipif(platform.machine() != "x86_64", reason="the filter is for x86-64")

MEMFD_CREATE, CLOSE_RANGE = 319, 436
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2
TASK = """
import os, time
import torch, caps_runtime as caps

def make_task():
    open(f"{os.getpid()}.started", "w").close()
    while sum(x.endswith(".started") for x in os.listdir()) > 1 and not os.path.exists("go"):
        time.sleep(0.02)
    return caps.Task(torch.nn.Linear(2, 2), [(torch.ones(2), 1)] * 8)
"""
SCENARIO = """
nodes.count = 2
task.python = "waiting.py:make_task"
training = { steps = 2, batch_size = 2 }
"""


def hide_calls_after(last):
    """Makes system calls with numbers above `last` fail with ENOSYS.

    The filter affects the calling thread and the processes that it starts.
    """
    instructions = [
        (0x20, 0, 0, 0),  # load the number of the call
        (0x25, 0, 1, last),  # if it is greater,
        (0x06, 0, 0, 0x0005_0000 | errno.ENOSYS),  # fail,
        (0x06, 0, 0, 0x7FFF_0000),  # else allow it
    ]
    code = ctypes.create_string_buffer(
        b"".join(struct.pack("HBBI", *instruction) for instruction in instructions)
    )
    program = struct.pack("HP", len(instructions), ctypes.addressof(code))
    libc = ctypes.CDLL(None, use_errno=True)
    libc.prctl(PR_SET_NO_NEW_PRIVS, *map(ctypes.c_ulong, (1, 0, 0, 0)))
    if libc.prctl(PR_SET_SECCOMP, ctypes.c_ulong(SECCOMP_MODE_FILTER), program) != 0:
        pytest.skip("this system does not allow seccomp filters")
    assert (libc.syscall(CLOSE_RANGE, 1, 0, 0), ctypes.get_errno()) == (-1, errno.ENOSYS)


def start(sandbox, last_call, *arguments, pass_fds=()):
    def in_thread():
        hide_calls_after(last_call)
        return subprocess.Popen(
            [os.environ["CAPS_RUNTIME"], "--out=out", "--processes=2", *arguments],
            cwd=sandbox.path,
            env=sandbox.environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            pass_fds=pass_fds,
            text=True,
        )

    # A seccomp filter cannot be removed, so it goes on a thread that ends after the start.
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(in_thread).result()


@pytest.mark.long
def test_processes_train_and_new_programs_inherit_no_descriptor(sandbox):
    (sandbox.path / "waiting.py").write_text(TASK)
    (sandbox.path / "waiting.toml").write_text(SCENARIO)
    with (
        open(sandbox.path / "private", "w") as file,
        start(sandbox, MEMFD_CREATE, "--scenario=waiting.toml", pass_fds=[file.fileno()]) as run,
    ):
        try:
            # The head and both other processes have an executor.
            wait_for(lambda: len(list(sandbox.path.glob("*.started"))) >= 3, run)
            head = psutil.Process(run.pid)
            programs = [
                child
                for child in head.children(recursive=True)
                if child.cmdline() != head.cmdline()
            ]
            holders = [
                process
                for process in [head, *programs]
                if file.name in [opened[0] for opened in process.open_files()]
            ]
            assert programs and holders == [head]
            (sandbox.path / "go").touch()
            output = run.communicate(timeout=300)[0]
        finally:
            run.kill()
    assert run.returncode == 0, output


def test_an_even_older_kernel_is_named_as_the_cause(sandbox):
    with start(sandbox, MEMFD_CREATE - 1, "--scenario=tiny.toml") as run:
        assert "this system lacks memfd_create (Linux 3.17)" in run.communicate()[0]
    assert run.returncode > 0
