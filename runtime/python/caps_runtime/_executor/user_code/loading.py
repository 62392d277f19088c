"""Imports the user's code that a scenario names, such as ``task.python``, and checks a `Task`."""

from __future__ import annotations

import functools
import importlib
import importlib.util
import inspect
import json
import os
import sys
from pathlib import Path
from types import ModuleType
from typing import Any

import torch

from ...task import Task
from ..devices import prepare_devices
from ..errors import TaskError
from ..transport.task_wire import Settings
from .sources import FIXED_ATTRIBUTES, SOURCES, is_library_file, source_directory


def has_fixed_attributes(settings: Settings) -> bool:
    """Whether the task continues a run whose buffers have no room for the model's attributes."""
    return FIXED_ATTRIBUTES in json.loads(settings.options)


def load_task(settings: Settings) -> tuple[Task, list[bytes]]:
    """Returns the task, and the source code of its own modules for the task's digest."""
    source, _, name = settings.entry_point.rpartition(":")
    if not source or not name:
        raise TaskError(
            'task.python: expected "file.py:function" or "module:function", '
            f'found "{settings.entry_point}"'
        )
    prepare_devices(settings.device_slot)
    module, root = import_source(source)
    prepare_devices(settings.device_slot)  # the import may have added a backend
    function = getattr(module, name, None)
    if not callable(function):
        raise TaskError(f"task.python: {source} has no function '{name}'")
    if not may_be_entry_point(function):
        raise TaskError(
            f"task.python: {source}:{name} is a library function, expected one that returns a "
            "caps_runtime.Task; an installed module that defines tasks must import caps_runtime"
        )
    options = json.loads(settings.options)
    options.pop(FIXED_ATTRIBUTES, None)
    task = function(**options)
    _check(task, name)
    # A stored run of a GPU also opens on a machine without one.
    is_stored = bool(SOURCES.run_directory)
    if is_stored and str(task.device).startswith("cuda") and not torch.cuda.is_available():
        task.device = "cpu"
    return task, source_code(module, root)


def import_source(source: str) -> tuple[ModuleType, str]:
    """Imports "file.py" or "module", and returns it with the directory of its own imports."""
    provide_package()
    is_file = source.endswith(".py")
    root = os.path.dirname(source) if is_file else os.getcwd()
    SOURCES.enter(root)
    return _import_file(source) if is_file else importlib.import_module(source), root


def check_version(installed: int, embedded: int) -> None:
    """Refuses code written against an installed package that does not match the runtime's copy."""
    if installed != embedded:
        raise TaskError(
            f"the Python package caps_runtime has protocol version {installed}, but the program "
            f"has version {embedded}; install both from the same release"
        )


def may_be_entry_point(function: Any) -> bool:
    """Whether a scenario may name this function: it is the user's, or its file uses this package.

    Keeps a scenario, which may come from another host, from calling ``os.system`` and such.
    """
    while isinstance(function := inspect.unwrap(function), functools.partial):
        function = function.func
    if not inspect.isroutine(function) and not inspect.isclass(function):
        function = type(function)
    try:
        path = inspect.getfile(function)
        file = Path(path).resolve(strict=not SOURCES.is_kept(path))
    except (TypeError, OSError):  # built into the interpreter
        return False
    if any(
        (folder / "_executor/user_code/loading.py").exists() for folder in list(file.parents)[:3]
    ):
        return False  # this package
    return not is_library_file(str(file)) or b"caps_runtime" in (SOURCES.content(path) or b"")


def is_package_installed() -> bool:
    spec = importlib.util.find_spec("caps_runtime")
    return spec is not None and spec.origin is not None


def provide_package() -> None:
    """Makes the classes of ``caps_runtime`` available if the package is not installed."""
    if "caps_runtime" in sys.modules or is_package_installed():
        return
    package = sys.modules["caps_runtime"] = ModuleType("caps_runtime")
    for name in [
        "compressor",
        "ddp",
        "local_model",
        "logged",
        "messages",
        "nodes",
        "protocol",
        "role_node",
        "task",
    ]:
        module = importlib.import_module(f"...{name}", __package__)
        sys.modules[f"caps_runtime.{name}"] = module
        vars(package).update(
            entry for entry in vars(module).items() if not entry[0].startswith("_")
        )


def _import_file(path: str) -> ModuleType:
    sys.argv = [path]
    # The file must not replace a module that is already imported, as "random.py" would.
    name = stem if (stem := Path(path).stem) not in sys.modules else "__task__"
    spec = importlib.util.spec_from_file_location(name, path)
    assert spec is not None  # the path ends in .py
    module = sys.modules[name] = importlib.util.module_from_spec(spec)
    vars(module)["__run_directory__"] = SOURCES.run_directory  # for the loader of a pickle
    SOURCES.execute(path, module)
    return module


def _check(task: Any, function: str) -> None:
    version = getattr(task, "protocol_version", None)
    if version is None:
        raise TaskError(f"{function} returned {type(task).__name__}, expected a caps_runtime.Task")
    check_version(version, Task.protocol_version)
    if not isinstance(task.model, torch.nn.Module):
        raise TaskError(f"Task.model is {type(task.model).__name__}, expected a torch.nn.Module")
    for field in ("loss", "predict", "collate", "count", "parts"):
        value = getattr(task, field)
        if value is not None and not callable(value):
            raise TaskError(f"Task.{field} is {type(value).__name__}, expected a function")
    for field in ("state", "caches"):
        names = getattr(task, field)
        if not isinstance(names, (list, tuple, set)) or not all(
            type(name) is str for name in names
        ):
            raise TaskError(f"Task.{field} is {names!r}, expected a list of names")
    for field in ("step", "labels", "sampler", "batch_sampler", "prefetch", "aligned"):
        if task.train is None and getattr(task, field) is not getattr(Task, field):
            raise TaskError(f"Task.{field} needs Task.train")
    _check_optimizer_fields(task)
    if type(task.loss).__module__ == torch.nn.modules.loss.__name__:
        raise TaskError(
            "Task.loss is called as loss(model, batch); wrap the criterion, as in "
            "lambda model, batch: criterion(model(batch[0]), batch[1])"
        )


def _check_optimizer_fields(task: Task) -> None:
    signatures = {
        "optimizer": "lambda model: torch.optim.AdamW(model.parameters())",
        "scheduler": "lambda optimizer, steps: CosineAnnealingLR(optimizer, steps)",
        "step": "lambda model, batch, optimizer: ...",
    }
    for field in ("optimizer", "scheduler", "outer_optimizer", "outer_scheduler", "step"):
        if (value := getattr(task, field)) is None:
            continue
        example = signatures[field.removeprefix("outer_")]
        is_class = isinstance(value, type)
        if not callable(value) or (is_class and issubclass(value, torch.optim.Optimizer)):
            found = f"the class {value.__name__}" if is_class else type(value).__name__
            raise TaskError(f"Task.{field} is {found}, expected a function such as {example}")
        needed = "outer_optimizer" if field.startswith("outer_") else "optimizer"
        if getattr(task, needed) is None:
            raise TaskError(f"Task.{field} needs Task.{needed}")
    if (interval := task.scheduler_interval) not in ("step", "epoch", "percent"):
        raise TaskError(
            f'Task.scheduler_interval is {interval!r}, expected "step", "epoch" or "percent"'
        )
    applies_to_outer = interval == "percent" and task.outer_scheduler is not None
    if interval != "step" and task.scheduler is None and not applies_to_outer:
        raise TaskError("Task.scheduler_interval needs Task.scheduler")


def source_code(module: ModuleType, root: str) -> list[bytes]:
    """Reads a module and the modules that were imported from the directory `root`."""
    root = source_directory(module, root)
    files = [getattr(module, "__file__", None) or ""]
    entries = os.listdir(root) if os.path.isdir(root) else []
    local = {entry.removesuffix(".py") for entry in entries} - {"caps_runtime"} | SOURCES.packages
    for name, other in sorted(sys.modules.items()):
        package = name.partition(".")[0]
        file = getattr(other, "__file__", None) if package in local else None
        if file and file.startswith(os.path.join(root, package)):
            files.append(file)
    return [
        content for content in map(SOURCES.content, dict.fromkeys(files)) if content is not None
    ]
