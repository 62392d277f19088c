"""Train PyTorch models on the CaPS runtime and analyze the results."""

# Every Python executor imports this package. To keep that fast, its modules import third-party
# libraries only where they use them.
from . import _executor  # noqa: F401 (comes first, because it checks the version of Python)
from ._errors import RunError
from .comparison import compare
from .compressor import Compressor
from .cursor import CommandResult, Cursor, RecordedEvent
from .ddp import compress_gradients
from .local_model import LocalModel, LocalOptimizer
from .logged import log
from .messages import Event, Field, ReceivedMessage, on_message
from .nodes import ClientUpload, FederatedClient, FederatedServer, Message, Neighbor, PeerNode
from .protocol import (
    FederatedProtocol,
    NodeSetting,
    Optimizer,
    PeerProtocol,
    Protocol,
    State,
    option,
)
from .role_node import RoleNode
from .runs import Run, load, run
from .studies import StudyResults, study
from .task import Task
from .viewer import Viewer

__all__ = [
    "ClientUpload",
    "CommandResult",
    "Compressor",
    "Cursor",
    "Event",
    "FederatedClient",
    "FederatedProtocol",
    "FederatedServer",
    "Field",
    "LocalModel",
    "LocalOptimizer",
    "Message",
    "Neighbor",
    "NodeSetting",
    "Optimizer",
    "PeerNode",
    "PeerProtocol",
    "Protocol",
    "ReceivedMessage",
    "RecordedEvent",
    "RoleNode",
    "Run",
    "RunError",
    "State",
    "StudyResults",
    "Task",
    "Viewer",
    "compare",
    "compress_gradients",
    "load",
    "log",
    "on_message",
    "option",
    "run",
    "study",
]
