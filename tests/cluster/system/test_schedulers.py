"""Runs the guide's commands under a real Slurm and a real Open MPI, on three hosts."""

import os
import re
import time

import pytest

from checks import check_replay, check_same_weights
from cluster import SCENARIO, caps_runtime, program, read_summary
from guide import code_block
from network import Network

HOSTS = ["n1", "n2", "n3"]

# The hosts claim the eight cores that the guide requests. /run is private to the network.
SLURM_CONF = """
ClusterName=test
SlurmctldHost=login
SlurmUser=root
StateSaveLocation=/run/slurmctld
SlurmdSpoolDir=/run/slurmd-%n
SlurmdPidFile=/run/slurmd-%n.pid
SlurmdParameters=config_overrides
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SchedulerParameters=batch_sched_delay=0,sched_interval=1
MailProg=/bin/true
KillWait=5
NodeName=n[1-3] CPUs=8
PartitionName=all Nodes=ALL Default=YES
"""

# Replaces ssh for mpirun.
REMOTE_SHELL = """#!/bin/sh
host=$1
shift
exec nsenter --net=/run/netns/$host --uts=/run/uts/$host sh -c "$*"
"""


def wait_until(condition, seconds=120):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.2)


def write_scenario(directory, epochs):
    """Replaces the guide's scenario with a cheaper one."""
    text = SCENARIO.read_text().replace("count = 5", "count = 3").replace('"labels"', '"iid"')
    text = text.replace("epochs = 20", f"epochs = {epochs}").replace("elastic = true", "")
    (directory / "scenarios").mkdir()
    (directory / "scenarios/ring3.toml").write_text(text)


def assert_matches_simulation(directory, results):
    summary = read_summary(results)
    assert (summary["status"], summary["clock"]) == ("ok", "real")
    simulated = directory / f"simulated-{summary['seed']}"
    arguments = ["--scenario=scenarios/ring3.toml", f"--seed={summary['seed']}"]
    caps_runtime(directory, *arguments, f"--out={simulated}")
    assert not list(check_same_weights(results, simulated))
    assert not list(check_replay(results))


@pytest.fixture
def network(namespaces, tmp_path, monkeypatch):
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/caps_runtime").symlink_to(program())
    monkeypatch.setenv("PATH", str(tmp_path / "bin"), prepend=os.pathsep)
    caps_runtime(tmp_path, "cluster", "init", "cluster", "--name", "head")
    with Network(["login", *HOSTS], tmp_path) as network:
        yield network


class Slurm:
    def __init__(self, network):
        self.network = network
        self.directory = network.directory
        (self.directory / "slurm.conf").write_text(SLURM_CONF)
        # With the default, cgroup/v2, slurmd requires systemd.
        (self.directory / "cgroup.conf").write_text("CgroupPlugin=cgroup/v1\n")
        self.run("mkdir", "/run/munge")
        self.run("mungekey", "--keyfile=/run/munge/key")
        files = [f"--{x}-file=/run/munge/{x}" for x in ("key", "log", "pid", "seed")]
        self.run("munged", "--force", *files)
        network.start("login", "slurmctld", "-D", log="slurmctld.log")
        for host in HOSTS:
            network.start(host, "slurmd", "-D", "-N", host, log=f"slurmd-{host}.log")
        wait_until(lambda: self.run("sinfo", "--noheader", "--format=%D %t") == "3 idle\n")

    def run(self, *command, stdin=""):
        return self.network.run("login", *command, stdin=stdin)

    def submit(self, script):
        options = ["--parsable", "--output=job.log", "--open-mode=append"]
        return self.run("sbatch", *options, stdin=script).strip()

    def show(self, job):
        return dict(re.findall(r"(\w+)=(\S*)", self.run("scontrol", "show", "job", job)))

    def wait_for_success(self, job):
        wait_until(lambda: self.run("squeue", "--noheader") == "")
        assert self.show(job)["JobState"] == "COMPLETED", (self.directory / "job.log").read_text()


@pytest.fixture
def slurm(network, monkeypatch):
    monkeypatch.setenv("SLURM_CONF", str(network.directory / "slurm.conf"))
    return Slurm(network)


def test_slurm_batch_script(slurm):
    write_scenario(slurm.directory, epochs=1)
    slurm.wait_for_success(slurm.submit(code_block("#SBATCH")))
    assert_matches_simulation(slurm.directory, slurm.directory / "runs/mine")


def test_slurm_requeue_resumes(slurm):
    write_scenario(slurm.directory, epochs=8)
    results = slurm.directory / "runs/mine"
    log = results / "log.txt"
    job = slurm.submit(code_block("#SBATCH"))
    wait_until(lambda: log.exists() and "finished epoch 3" in log.read_text())
    slurm.run("scontrol", "requeue", job)
    wait_until(lambda: slurm.show(job)["JobState"] == "PENDING")
    assert read_summary(results).get("status") != "ok"
    # By default, Slurm delays a requeued job for two minutes.
    slurm.run("scontrol", "update", f"JobId={job}", "StartTime=now")
    slurm.wait_for_success(job)
    assert slurm.show(job)["Restarts"] == "1"
    assert "resuming from the run snapshot" in log.read_text()
    assert_matches_simulation(slurm.directory, results)


def test_slurm_job_with_several_runs(slurm):
    write_scenario(slurm.directory, epochs=1)
    header = re.findall(r"^#(?:!|SBATCH).*\n", code_block("#SBATCH"), re.MULTILINE)
    slurm.wait_for_success(slurm.submit("".join(header) + code_block("join --slurm")))
    runs = sorted((slurm.directory / "runs").iterdir())
    assert [read_summary(x)["seed"] for x in runs] == [1, 2, 3]
    assert_matches_simulation(slurm.directory, runs[-1])


def test_mpirun(network, monkeypatch):
    directory = network.directory
    write_scenario(directory, epochs=1)
    (directory / "hosts").write_text("".join(f"{x} slots=1\n" for x in HOSTS))
    (directory / "bin/remote_shell").write_text(REMOTE_SHELL)
    (directory / "bin/remote_shell").chmod(0o755)
    monkeypatch.setenv("OMPI_MCA_plm_rsh_agent", "remote_shell")
    # The hosts share /tmp.
    monkeypatch.setenv("OMPI_MCA_orte_tmpdir_base", "/run")
    monkeypatch.setenv("OMPI_ALLOW_RUN_AS_ROOT", "1")
    monkeypatch.setenv("OMPI_ALLOW_RUN_AS_ROOT_CONFIRM", "1")
    network.run("login", "sh", "-ec", code_block("mpirun --hostfile"))
    (results,) = (directory / "runs").iterdir()
    assert_matches_simulation(directory, results)
