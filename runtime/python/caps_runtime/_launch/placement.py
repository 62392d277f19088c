"""Derives a rank's environment variables, such as LOCAL_RANK, from the scenario's hosts."""

from __future__ import annotations

import ipaddress
import itertools
from collections.abc import MutableMapping
from dataclasses import dataclass

from .._executor.transport.program_wire import Settings

#: The variables of torchrun, Slurm and Open MPI for each field.
_VARIABLES = {
    "rank": "RANK ROLE_RANK SLURM_PROCID OMPI_COMM_WORLD_RANK",
    "world_size": "WORLD_SIZE ROLE_WORLD_SIZE SLURM_NTASKS SLURM_NPROCS OMPI_COMM_WORLD_SIZE "
    "OMPI_UNIVERSE_SIZE SLURM_STEP_NUM_TASKS",
    "local_rank": "LOCAL_RANK SLURM_LOCALID OMPI_COMM_WORLD_LOCAL_RANK OMPI_COMM_WORLD_NODE_RANK",
    "local_size": "LOCAL_WORLD_SIZE SLURM_GPUS_ON_NODE OMPI_COMM_WORLD_LOCAL_SIZE",
    "node_rank": "GROUP_RANK NODE_RANK SLURM_NODEID",
    "hosts": "GROUP_WORLD_SIZE SLURM_NNODES SLURM_JOB_NUM_NODES SLURM_STEP_NUM_NODES",
    "host_name": "HOSTNAME SLURMD_NODENAME",
    "host_list": "SLURM_NODELIST SLURM_JOB_NODELIST SLURM_STEP_NODELIST",
    "size_list": "SLURM_TASKS_PER_NODE SLURM_STEP_TASKS_PER_NODE",
    "local_list": "SLURM_GTIDS",
}
#: If the simulator itself runs in a job, variables with these prefixes describe that job.
_OF_OUTER_JOB = (
    *("MPI_LOCAL", "MV2_COMM_WORLD_", "PMI_", "PMIX_"),
    *("SLURM_GPUS", "SLURM_JOB_GPUS", "SLURM_NTASKS_PER_", "SLURM_STEP_GPUS"),
)
_CONSTANTS = {
    "MASTER_ADDR": "127.0.0.1",
    "MASTER_PORT": "29500",
    "ROLE_NAME": "default",
    "SLURM_CPUS_PER_TASK": "1",
    "SLURM_LAUNCH_NODE_IPADDR": "127.0.0.1",
    "TORCHELASTIC_RUN_ID": "none",
    "TORCHELASTIC_RESTART_COUNT": "0",
    "TORCHELASTIC_MAX_RESTARTS": "0",
}


@dataclass(frozen=True)
class Placement:
    """The position of one rank among the hosts, as torchrun, Slurm and Open MPI describe it."""

    rank: int
    world_size: int
    local_rank: int
    local_size: int
    #: The number of the host, in the order of the hosts' lowest ranks.
    node_rank: int
    #: The ranks of each host.
    host_ranks: list[list[int]]

    @classmethod
    def of(cls, settings: Settings) -> Placement:
        """Places this rank. A node that no [[host]] lists gets a host of its own."""
        alone = set(range(settings.nodes)).difference(*settings.hosts)
        hosts = sorted(
            [*(sorted(ranks) for ranks in settings.hosts if ranks), *([node] for node in alone)]
        )
        rank = settings.node
        own_host = next(ranks for ranks in hosts if rank in ranks)
        return cls(
            rank, settings.nodes, own_host.index(rank), len(own_host), hosts.index(own_host), hosts
        )

    @property
    def hosts(self) -> int:
        return len(self.host_ranks)

    @property
    def is_consecutive(self) -> bool:
        """Whether the ranks are numbered host by host, as torchrun does."""
        return list(itertools.chain(*self.host_ranks)) == list(range(self.world_size))

    @property
    def host_name(self) -> str:
        return _host_name(self.node_rank)

    @property
    def host_list(self) -> str:
        return ",".join(map(_host_name, range(self.hosts)))

    @property
    def size_list(self) -> str:
        """The number of ranks of each host in Slurm's notation, where "2(x3),1" is 2, 2, 2, 1."""
        groups = itertools.groupby(map(len, self.host_ranks))
        runs = ((size, len(list(hosts))) for size, hosts in groups)
        return ",".join(f"{size}(x{count})" if count > 1 else str(size) for size, count in runs)

    @property
    def local_list(self) -> str:
        return ",".join(map(str, self.host_ranks[self.node_rank]))

    def export(self, environment: MutableMapping[str, str], emulates_cuda: bool) -> None:
        """Sets the variables of all launchers, and removes those that would contradict them."""
        for name in [variable for variable in environment if variable.startswith(_OF_OUTER_JOB)]:
            del environment[name]
        environment.update(_CONSTANTS)
        for field, names in _VARIABLES.items():
            environment.update(dict.fromkeys(names.split(), str(getattr(self, field))))
        if all(len(ranks) == self.local_size for ranks in self.host_ranks):
            environment["SLURM_NTASKS_PER_NODE"] = str(self.local_size)
        if emulates_cuda:
            environment["CUDA_VISIBLE_DEVICES"] = ",".join(map(str, range(self.local_size)))

    def substitute(self, argument: str) -> str:
        """Replaces placeholders such as {rank} in a script's argument, and keeps other braces."""
        for field in ("rank", "local_rank", "node_rank", "world_size"):
            argument = argument.replace(f"{{{field}}}", str(getattr(self, field)))
        return argument

    def index_among(self, processes: int) -> int | None:
        """Returns which of the script's `processes` is this rank; None if they cannot be ranks.

        Their number must be the world size, or the number of ranks on this host.
        """
        return {self.local_size: self.local_rank, self.world_size: self.rank}.get(processes)


def _host_name(node_rank: int) -> str:
    """Returns a loopback address as the name, so that it resolves. Host 0 gets MASTER_ADDR."""
    return str(ipaddress.IPv4Address("127.0.0.1") + node_rank)
