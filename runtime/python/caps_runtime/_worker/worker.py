"""The requests that a worker answers."""

from __future__ import annotations

import copy
import json
from collections.abc import Sequence
from typing import Any

import torch
from torch.utils.data import default_collate

from . import checkpoint
from .data import Split, class_indices, to_device
from .errors import TaskError, format_error
from .inventory import take_inventory
from .loading import Settings, load_task
from .objective import Objective, Scores
from .reproducibility import digest, seed_generators, use_deterministic_kernels
from .slots import Slot
from .tensors import Tensors, decode, encode, is_storable
from .torchscript import ScriptObjective
from .vectors import ConstantGuard, SharedVectors

#: JSON fields and attached tensors.
Reply = tuple[dict[str, Any], Tensors]


class Worker:
    """Receives `load`, then `describe`, then the other requests in any order.

    A request's attached tensors are the first argument, and its fields the keyword arguments.
    A batch is either `samples` of a `split`, or the attached "input" and "target".
    """

    def __init__(self, memory_fd: int) -> None:
        self._memory_fd = memory_fd
        self._splits: dict[str, Split] = {}
        self._source_code: list[bytes] = []
        self._warnings: list[str] = []

    def handle(self, request: bytearray) -> list[bytes | memoryview]:
        metadata, tensors = decode(request)
        fields, tensors = getattr(self, metadata["method"])(
            tensors, **json.loads(metadata["fields"])
        )
        return encode({"fields": json.dumps(fields)}, tensors)

    def load(self, _: Tensors, **fields: Any) -> Reply:
        """Builds the model and the datasets."""
        settings = self._settings = Settings(**fields)
        seed_generators(settings.seed)
        if settings.torchscript:
            self._objective = ScriptObjective(
                settings.autocast, settings.dtype, **settings.torchscript
            )
            self._warnings += self._objective.warnings()
        else:
            task, self._source_code = load_task(settings)
            self._objective = Objective(task, settings.autocast)
            self._splits["train"] = Split("train", task.train, settings.nodes)
            if task.test is not None:
                self._splits["test"] = Split("test", task.test, settings.nodes)
        self._task, self._model = self._objective.task, self._objective.model
        use_deterministic_kernels(self._objective.device)
        return {}, {}

    def describe(self, trial_batch: Tensors) -> Reply:
        """Returns the layout and dataset sizes, and shares the initial values."""
        try:
            self._prepare_model(trial_batch)
        except TaskError:
            raise
        except Exception as error:
            raise TaskError(f"in a trial step before training: {format_error(error)}") from None
        parameters = self._inventory.parameters
        is_double = any(x.value.dtype == torch.float64 for x in parameters)
        dtype = "float64" if is_double else self._settings.dtype
        self._vectors = SharedVectors(self._memory_fd, self._inventory, getattr(torch, dtype))
        self._guard = ConstantGuard(self._inventory)
        fields, tensors = self._describe_data() if self._splits else ({}, {})
        tables = (torch.nn.Embedding, torch.nn.EmbeddingBag)
        embeddings = {x.weight for x in self._model.modules() if isinstance(x, tables)}
        fields.update(
            dtype=dtype,
            numel=len(self._vectors.weights),
            buffer_numel=len(self._vectors.buffers),
            local_buffer_numel=sum(x.shape.numel() for x in self._inventory.state if x.is_local()),
            parameters=[
                {
                    "name": x.name,
                    "shape": x.shape,
                    "kind": _kind(x, embeddings),
                    "aliases": x.aliases,
                }
                for x in parameters
            ],
            buffers=[{"name": x.name, "shape": x.shape} for x in self._inventory.state],
            warnings=self._warnings + checkpoint.checkpoint_warnings(self._model),
        )
        return fields, tensors

    def gradient(
        self, tensors: Tensors, seed: int, split: str = "", samples: Sequence[int] = ()
    ) -> Reply:
        """Updates the shared vectors and returns the means over a batch."""
        self._vectors.load()
        seed_generators(seed, self._objective.device)
        scores = self._objective.training_scores(
            self._collate(self._fetch(tensors, split, samples))
        )
        if not scores.loss.requires_grad:
            raise TaskError("the loss has no gradient; is it detached from the model?")
        scores.loss.backward()
        self._guard.check()
        self._vectors.store()
        self._vectors.store_gradient()
        return _scores_reply(scores, 1)

    def evaluate(
        self, tensors: Tensors, seed: int, top: int, split: str = "", samples: Sequence[int] = ()
    ) -> Reply:
        """Returns the sums over a batch."""
        self._vectors.load()
        seed_generators(digest(self._settings.seed, seed), self._objective.device)
        batch = self._collate(self._fetch(tensors, split, samples))
        count = len(samples or tensors["target"])
        if self._task.count is not None:
            count = int(self._task.count(batch))
        if count < 0:
            raise TaskError(f"Task.count returned {count}, expected at least 0")
        scores = self._objective.evaluation_scores(batch, top)
        self._guard.check()
        return _scores_reply(scores, count)

    def predict(self, tensors: Tensors) -> Reply:
        """Returns the outputs of a TorchScript model."""
        self._vectors.load()
        seed_generators(self._settings.seed, self._objective.device)
        with self._objective.evaluating():
            output = self._objective.outputs((tensors["input"], tensors["target"]))
        return {}, {"output": output.to(self._vectors.weights)}

    def state_dict(self, _: Tensors) -> Reply:
        self._vectors.load()
        return {}, {name: x for name, x in self._model.state_dict().items() if is_storable(x)}

    def load_state_dict(self, tensors: Tensors, origin: str) -> Reply:
        """Writes a state dictionary to the shared vectors."""
        checkpoint.check_constants(self._inventory.constants, tensors, origin)
        self._vectors.load()
        try:
            checkpoint.load_state_dict(self._model, tensors, origin)
        finally:
            self._guard = ConstantGuard(self._inventory)
        self._vectors.store()
        return {}, {}

    def _fetch(self, tensors: Tensors, split: str, samples: Sequence[int]) -> Any:
        if not self._splits:
            return tensors["input"], tensors["target"]
        return self._splits[split].fetch(samples)

    def _collate(self, samples: Any) -> Any:
        batch = (self._task.collate or default_collate)(samples) if self._splits else samples
        device = self._objective.device
        return batch if device.type == "cpu" else to_device(batch, device)

    def _prepare_model(self, trial_batch: Tensors) -> None:
        """Materializes lazy modules, loads the initial weights and takes the inventory."""
        settings = self._settings
        samples = self._splits["train"].first_batch(settings.batch_size) if self._splits else ()
        batch = self._collate(self._fetch(trial_batch, "train", samples))
        if _lazy_names(self._model):
            self._objective.evaluation_scores(copy.deepcopy(batch), top=1)
        if names := _lazy_names(self._model):
            raise TaskError(
                f"'{names[0]}' is lazy and unused in eval mode; initialize it in the task"
            )
        if path := settings.init_from:
            checkpoint.load_state_dict(self._model, checkpoint.read_state_dict(path), path)

        def trial_pass() -> torch.Tensor:
            seed_generators(settings.seed)
            scores = self._objective.training_scores(copy.deepcopy(batch))
            with self._objective.evaluating():  # an override of train() may modify weights
                return scores.loss.detach()

        self._inventory = take_inventory(self._objective, trial_pass)

    def _describe_data(self) -> Reply:
        train = self._splits["train"]
        fields = {"perplexity": bool(self._task.perplexity), "node_sizes": train.node_sizes}
        tensors = {}
        if self._task.labels is not None:
            tensors["train.labels"] = class_indices(self._task.labels, train.size)
        for name, split in self._splits.items():
            content = split.digest()
            fields[name] = {
                "size": split.size,
                "digest": digest(split.size, split.node_sizes, content),
            }
            if content is None:
                self._warnings.append(
                    f"Task.{name} gives different samples for the same seed, so the run is not "
                    "reproducible; use the global generators of torch, NumPy or random"
                )
        # Workers, hosts and resumed runs compare this digest, so it covers the whole task.
        values = [x.value for x in self._inventory.parameters + self._inventory.constants]
        fields["train"]["digest"] = digest(fields["train"], tensors, self._source_code, values)
        return fields, tensors


def _lazy_names(model: torch.nn.Module) -> list[str]:
    tensors = [*model.named_parameters(), *model.named_buffers()]
    return [name for name, x in tensors if torch.nn.parameter.is_lazy(x)]


def _kind(slot: Slot, embeddings: set[torch.Tensor]) -> str:
    """See `parameter_kind` in models/tensor/parameter_layout.hpp."""
    if len(slot.shape) > 1:
        return (
            "embedding"
            if slot.value in embeddings or slot.layer_type() == "Embedding"
            else "weight"
        )
    if "bias" not in slot.key:
        return "norm_weight"
    return "norm_bias" if "Norm" in slot.layer_type() else "bias"


def _scores_reply(scores: Scores, count: int) -> Reply:
    """Multiplies the means by `count`. A mean of no terms is NaN, but their sum is 0."""
    values = [x * count if count else 0 for x in (scores.loss.item(), *scores.metrics.values())]
    fields = {"metrics": list(scores.metrics), "correct": scores.correct, "count": count}
    return fields, {"values": torch.tensor(values, dtype=torch.float64, device="cpu")}
