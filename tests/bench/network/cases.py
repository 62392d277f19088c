"""The runs that validate.py predicts.

The network model was developed on other networks, so these runs are an independent test of it.
"""

from dataclasses import dataclass

from testbed import Links

FULL = "topology.kind=full"
PEER_PROTOCOLS = {
    "D-SGD, ring": [],
    "D-SGD, complete": [FULL],
    "D-SGD, star": ["topology.kind=star"],
    "D-SGD, torus": ["topology.kind=torus"],
    "D-SGD, exponential": ["topology.kind=exponential"],
    "PDMM, ring": ["protocol.name=pdmm_sgd"],
    "CHOCO-SGD, top-k": ["protocol.name=choco_sgd", "protocol.ratio=0.25", FULL],
    "local SGD, complete": ["protocol.name=local_sgd", "protocol.local_steps=2", FULL],
    "all-reduce": ["protocol.name=allreduce_sgd"],
}
SERVER_PROTOCOLS = {
    "sync server": ["protocol.name=sync_sgd"],
    "sync server, 8 bits": ["protocol.name=sync_sgd", "protocol.compressor=quantize8"],
    "async server": ["protocol.name=async_sgd"],
    "async server, float16": ["protocol.name=async_sgd", "protocol.compressor=half"],
    "DiLoCo server": ["protocol.name=diloco", "protocol.servers=1", "protocol.local_steps=2"],
}
MODELS = {
    "8 kB": ["data.height=14", "data.width=14"],
    "31 kB": [],
    "102 kB": ["model.name=mlp", "model.hidden=[32]"],
    "407 kB": ["model.name=mlp", "model.hidden=[128]"],
}


@dataclass(frozen=True)
class Group:
    """Protocols that are compared on one network."""

    links: Links
    hosts: int
    model: str
    steps: int
    protocols: tuple

    def settings(self, protocol):
        has_server = protocol in SERVER_PROTOCOLS
        return [
            f"nodes.count={self.hosts - has_server}",
            f"training.steps={self.steps}",
            *MODELS[self.model],
            *(PEER_PROTOCOLS | SERVER_PROTOCOLS)[protocol],
        ]


RING, COMPLETE, ALLREDUCE = "D-SGD, ring", "D-SGD, complete", "all-reduce"
SYNC, ASYNC = "sync server", "async server"

SYMMETRIC = Links(14, 14)
ASYMMETRIC = Links(7, 21, latency=6)
DISTANT = Links(18, 18, latency=35)
LOSSY = Links(10, 10, latency=16, packet_loss=0.008)

GROUPS = [
    Group(SYMMETRIC, 8, "31 kB", 36, (RING, COMPLETE, ALLREDUCE, SYNC, ASYNC)),
    Group(SYMMETRIC, 10, "102 kB", 10, ("D-SGD, exponential", "D-SGD, star", "CHOCO-SGD, top-k")),
    Group(SYMMETRIC, 3, "407 kB", 10, ("PDMM, ring", ALLREDUCE, "DiLoCo server")),
    Group(ASYMMETRIC, 5, "102 kB", 12, (RING, ALLREDUCE, SYNC, "async server, float16")),
    Group(ASYMMETRIC, 9, "8 kB", 50, ("D-SGD, torus", COMPLETE, "sync server, 8 bits", ASYNC)),
    Group(DISTANT, 7, "31 kB", 20, (RING, "local SGD, complete", ALLREDUCE, SYNC, ASYNC)),
    Group(Links(11, 11, congestion_control="bbr"), 4, "102 kB", 16, (RING, ALLREDUCE, SYNC)),
    Group(LOSSY, 5, "31 kB", 40, (RING, COMPLETE, ALLREDUCE, SYNC, ASYNC)),
    Group(Links(9, 27, latency=12, packet_loss=0.02), 4, "102 kB", 14, (RING, ALLREDUCE, SYNC)),
]

# Networks that break an assumption of the model. They are reported separately.
BEYOND_THE_MODEL = [
    Group(Links(10, 10, buffer=4), 7, "31 kB", 16, (COMPLETE, SYNC)),
]
