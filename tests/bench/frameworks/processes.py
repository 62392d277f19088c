"""Runs the processes of a trial on fixed cores and measures their memory."""

import contextlib
import os
import socket
import subprocess
from pathlib import Path

import psutil

SAMPLE_SECONDS = 0.25
ENVIRONMENT = {
    "OMP_NUM_THREADS": "1",
    "OPENBLAS_NUM_THREADS": "1",
    "CUDA_VISIBLE_DEVICES": "",
    "GLOO_SOCKET_IFNAME": "lo",
    "FLWR_TELEMETRY_ENABLED": "0",
    "RAY_USAGE_STATS_ENABLED": "0",
    # The runtime sets these for its Python executors, so the other frameworks get them too.
    "MALLOC_MMAP_THRESHOLD_": str(32 << 20),
    "MALLOC_TRIM_THRESHOLD_": str(1 << 30),
}


def torchrun_environments(ranks):
    """Returns the variables that torchrun sets, without the memory of its launcher process."""
    with socket.create_server(("localhost", 0)) as unused:
        port = unused.getsockname()[1]
    shared = {"MASTER_ADDR": "localhost", "MASTER_PORT": port, "TORCHELASTIC_RUN_ID": port}
    shared |= {"WORLD_SIZE": ranks, "LOCAL_WORLD_SIZE": ranks}
    return [shared | {"RANK": rank, "LOCAL_RANK": rank} for rank in range(ranks)]


def run(command, environments, cores, log):
    """Starts one process per environment, and returns the peak bytes of all descendants."""
    allowed = sorted(os.sched_getaffinity(0))[-cores:]
    with log.open("w") as output:
        running = [
            subprocess.Popen(
                command,
                env=os.environ
                | ENVIRONMENT
                | {key: str(value) for key, value in variables.items()},
                stdout=output,
                stderr=output,
                preexec_fn=lambda: os.sched_setaffinity(0, allowed),
            )
            for variables in environments
        ]
    try:
        return watch(running)
    except subprocess.CalledProcessError as error:
        raise SystemExit(f"{log.read_text()}\n{error}") from None
    finally:
        for process in running:
            process.terminate()
            process.wait()


def watch(running):
    """Returns the peak proportional set size (PSS), which counts shared pages once."""
    peak, largest_rss = 0, 0
    while pending := [process for process in running if process.poll() != 0]:
        if failed := next((process for process in pending if process.returncode), None):
            raise subprocess.CalledProcessError(failed.returncode, failed.args)
        descendants = psutil.Process().children(recursive=True)
        rss = sum(memory(process, "status", "RssAnon", "RssShmem") for process in descendants)
        # Reading the PSS takes 15 ms per PyTorch process, which would distort the rates.
        if rss > 1.02 * largest_rss:
            pss = sum(
                memory(process, "smaps_rollup", "Pss_Anon", "Pss_Shmem") for process in descendants
            )
            peak, largest_rss = max(peak, pss), rss
        with contextlib.suppress(subprocess.TimeoutExpired):
            pending[0].wait(SAMPLE_SECONDS)
    return peak


def memory(process, file, *fields):
    """Returns the sum of some fields of a file in /proc, in bytes."""
    try:
        lines = Path(f"/proc/{process.pid}/{file}").read_text().splitlines()
    except OSError:  # it has exited
        return 0
    return sum(int(line.split()[1]) << 10 for line in lines if line.startswith(fields))
