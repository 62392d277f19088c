"""A real Slurm on the hosts of a `Network`: a login host and three nodes."""

import re
import time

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
SelectTypeParameters=CR_Core_Memory
SlurmdTimeout=30
GresTypes=gpu
NodeName=n[1-3] CPUs=8 RealMemory=4000 Gres=gpu:2
PartitionName=all Nodes=ALL Default=YES
"""


def wait_until(condition, seconds=120, interval=0.2):
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(interval)


class Slurm:
    def __init__(self, network):
        self.network = network
        self.directory = network.directory
        (self.directory / "slurm.conf").write_text(SLURM_CONF)
        # With the default, cgroup/v2, slurmd requires systemd.
        (self.directory / "cgroup.conf").write_text("CgroupPlugin=cgroup/v1\n")
        # Slurm accepts any device files as GPUs.
        (self.directory / "gres.conf").write_text("Name=gpu File=/run/gpu[0-1]\n")
        for index, device in enumerate(["/dev/zero", "/dev/full"]):
            self.run("ln", "-s", device, f"/run/gpu{index}")
        self.run("mkdir", "/run/munge")
        self.run("mungekey", "--keyfile=/run/munge/key")
        files = [f"--{kind}-file=/run/munge/{kind}" for kind in ("key", "log", "pid", "seed")]
        self.run("munged", "--force", *files)
        network.start("login", "slurmctld", "-D", log="slurmctld.log")
        for host in HOSTS:
            network.start(host, "slurmd", "-D", "-N", host, log=f"slurmd-{host}.log")
        wait_until(lambda: self.run("sinfo", "--noheader", "--format=%D %t") == "3 idle\n")

    def run(self, *command, stdin=""):
        return self.network.run("login", *command, stdin=stdin)

    def submit(self, script, *options):
        options = [*options, "--parsable", "--output=job.log", "--open-mode=append"]
        return self.run("sbatch", *options, stdin=script).strip()

    def show(self, job):
        return dict(re.findall(r"(\w+)=(\S*)", self.run("scontrol", "show", "job", job)))

    def requeue(self, job):
        self.run("scontrol", "requeue", job)
        wait_until(lambda: self.show(job)["JobState"] == "PENDING")

    def start_now(self, job):
        """By default, Slurm delays a requeued job for two minutes."""
        self.run("scontrol", "update", f"JobId={job}", "StartTime=now")

    def wait_for_success(self, job, seconds=120):
        wait_until(lambda: self.run("squeue", "--noheader") == "", seconds, interval=1)
        assert self.show(job)["JobState"] == "COMPLETED", (self.directory / "job.log").read_text()
