"""Train PyTorch models on the CaPS runtime and analyze the results."""

# Every worker process imports this package, so its modules import third-party
# libraries only where they use them.
from .runs import Run, RunError, load, run
from .task import Task
from .viewer import Viewer

__all__ = ["Run", "RunError", "Task", "Viewer", "load", "run"]
