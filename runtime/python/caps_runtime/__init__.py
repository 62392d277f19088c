"""Train PyTorch models on the CaPS runtime and analyze the results."""

# Every worker process imports this package, so its modules import third-party
# libraries only where they use them.
from ._errors import RunError
from .comparison import compare
from .nodes import ClientUpload, FederatedClient, FederatedServer, Message, Neighbor, PeerNode
from .protocol import FederatedProtocol, NodeSetting, PeerProtocol, State, option
from .runs import Run, load, run
from .studies import StudyResults, study
from .task import Task
from .viewer import Viewer

__all__ = [
    "ClientUpload",
    "FederatedClient",
    "FederatedProtocol",
    "FederatedServer",
    "Message",
    "Neighbor",
    "NodeSetting",
    "PeerNode",
    "PeerProtocol",
    "Run",
    "RunError",
    "State",
    "StudyResults",
    "Task",
    "Viewer",
    "compare",
    "load",
    "option",
    "run",
    "study",
]
