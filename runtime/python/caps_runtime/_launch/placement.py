"""The position of a rank among the scenario's hosts, in the terms of each launcher."""

from __future__ import annotations

import ipaddress
from dataclasses import dataclass

from .._worker.transport.program_wire import Settings

#: The variables of torchrun, Slurm and Open MPI for each field.
_VARIABLES = {
    "rank": "RANK ROLE_RANK SLURM_PROCID OMPI_COMM_WORLD_RANK",
    "world_size": "WORLD_SIZE ROLE_WORLD_SIZE SLURM_NTASKS SLURM_NPROCS OMPI_COMM_WORLD_SIZE "
    "OMPI_UNIVERSE_SIZE",
    "local_rank": "LOCAL_RANK SLURM_LOCALID OMPI_COMM_WORLD_LOCAL_RANK OMPI_COMM_WORLD_NODE_RANK",
    "local_size": "LOCAL_WORLD_SIZE SLURM_NTASKS_PER_NODE SLURM_GPUS_ON_NODE "
    "SLURM_TASKS_PER_NODE OMPI_COMM_WORLD_LOCAL_SIZE",
    "node_rank": "GROUP_RANK NODE_RANK SLURM_NODEID",
    "hosts": "GROUP_WORLD_SIZE SLURM_NNODES SLURM_JOB_NUM_NODES",
}
_CONSTANTS = {
    "MASTER_ADDR": "127.0.0.1",
    "MASTER_PORT": "29500",
    "ROLE_NAME": "default",
    "SLURM_CPUS_PER_TASK": "1",
    "SLURM_LAUNCH_NODE_IPADDR": "127.0.0.1",
    "TORCHELASTIC_RUN_ID": "none",
    "TORCHELASTIC_RESTART_COUNT": "0",
    "TORCHELASTIC_MAX_RESTARTS": "0",
    **dict.fromkeys(("SLURM_NODELIST", "SLURM_JOB_NODELIST", "SLURM_STEP_NODELIST"), "localhost"),
}


@dataclass(frozen=True)
class Placement:
    rank: int
    world_size: int
    local_rank: int
    local_size: int
    #: The number of the host, in the order of the hosts' lowest ranks.
    node_rank: int
    hosts: int

    @classmethod
    def of(cls, settings: Settings) -> Placement:
        """A node that no [[host]] lists has a host of its own."""
        alone = set(range(settings.nodes)).difference(*settings.hosts)
        hosts = sorted([*(sorted(x) for x in settings.hosts if x), *([x] for x in alone)])
        rank = settings.node
        own = next(x for x in hosts if rank in x)
        return cls(rank, settings.nodes, own.index(rank), len(own), hosts.index(own), len(hosts))

    @property
    def host_name(self) -> str:
        """A loopback address, so that it resolves."""
        return str(ipaddress.IPv4Address("127.0.0.1") + self.node_rank)

    def environment(self) -> dict[str, str]:
        return _CONSTANTS | {
            name: str(getattr(self, field))
            for field, names in _VARIABLES.items()
            for name in names.split()
        }

    def substitute(self, argument: str) -> str:
        """Replaces placeholders such as {rank}, and keeps all other braces."""
        for field in ("rank", "local_rank", "node_rank", "world_size"):
            argument = argument.replace(f"{{{field}}}", str(getattr(self, field)))
        return argument

    def index_among(self, processes: int) -> int | None:
        """Returns this rank's index if so many processes are all ranks, or those of its host."""
        return {self.local_size: self.local_rank, self.world_size: self.rank}.get(processes)
