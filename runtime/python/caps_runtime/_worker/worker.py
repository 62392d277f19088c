"""The requests that the worker of a task answers."""

from __future__ import annotations

import copy
import functools
from collections.abc import Callable, Sequence
from typing import Any
from warnings import catch_warnings, simplefilter

import numpy as np
import torch

from ..task import Task
from . import checkpoint, loss_scaling
from .arena import Arena
from .data import (
    UNINDEXED_STREAM,
    PrivateSplit,
    Split,
    class_indices,
    may_mix_samples,
    open_splits,
    read_batch,
    to_device,
)
from .errors import CorruptModelError, TaskError, format_error
from .evaluation_trial import EvaluationTrial
from .generators import Generators
from .inventory import take_inventory
from .loader import Loader
from .loading import Settings, load_task
from .objective import Objective, Scores, foreign_parameters
from .optimizer_trial import OptimizerTrial
from .optimizers import OPTIMIZER_FIELDS, Loan, TaskOptimizer
from .overlap import OverlapCheck
from .per_sample import PerSampleClipper, is_prepared_by_opacus, unwrap_opacus
from .prefetch import Request
from .reproducibility import digest, seed_generators, use_deterministic_kernels
from .roles import ParameterUses, autograd_nodes, parameter_roles
from .streams import StreamSplit
from .tensors import Reply, RequestHandler, Tensors
from .vectors import ConstantGuard, PrivacyGuard, SharedVectors
from .whole_set import WholeSetMetrics


class Worker(RequestHandler):
    """Receives `load`, then `describe`, then the other requests in any order."""

    def __init__(self, memory_fd: int) -> None:
        self._memory_fd = memory_fd
        self._arena = Arena(memory_fd)
        self._optimizers: dict[str, TaskOptimizer] = {}
        self._splits: dict[str, Split | PrivateSplit | StreamSplit] = {}
        self._source_code: list[bytes] = []
        self._warnings: list[str] = []
        #: Parameters outside the model that the latest trial pass used.
        self._foreign: set[torch.Tensor] = set()
        #: From the first trial pass; TorchScript fuses operations in later ones.
        self._uses: ParameterUses | None = None
        self._uses_float16 = False
        #: The settings that the task has given to Opacus.
        self._privacy: dict[str, float] | None = None
        self._clipper: PerSampleClipper | None = None

    def load(self, _: Tensors, **fields: Any) -> Reply:
        """Builds the model and the datasets."""
        settings = self._settings = Settings(**fields)
        seed_generators(settings.seed)
        task = self._load_task()
        self._objective = Objective(task, settings.autocast)
        self._splits, warnings = open_splits(task, settings, self._objective.device)
        self._shard_warnings = warnings["train"]
        self._warnings += warnings["train"] + warnings["test"]
        self._loader = Loader(task, self._splits["train"], settings)
        self._warnings += self._objective.warnings()
        self._task, self._model = task, self._objective.model
        self._whole_set = WholeSetMetrics(self._objective)
        use_deterministic_kernels(self._objective.device)
        return {}, {}

    def describe(self, _: Tensors) -> Reply:
        """Returns the layout and dataset sizes, and shares the initial values."""
        try:
            batch = self._trial_batches()
            self._prepare_model(batch)
        except TaskError:
            raise
        except Exception as error:
            raise TaskError(f"in a trial step before training: {format_error(error)}") from None
        parameters = self._inventory.parameters
        is_double = any(x.value.dtype == torch.float64 for x in parameters)
        dtype = "float64" if is_double else self._settings.dtype
        self._vectors = SharedVectors(self._memory_fd, self._inventory, getattr(torch, dtype))
        self._reset_guard()
        optimizers = {k: self._try_optimizer(x, batch) for k, x in self._optimizers.items()}
        self._check_overlap()
        self._prepare_clipper()
        if self._privacy_level() == "none":
            self._reset_guard()
        elif not self._inventory.state:  # the program refuses state
            self._guard.check()  # these trials have used private samples too
        fields, tensors = self._describe_data()
        roles = parameter_roles(self._model, parameters, self._uses)
        fields.update(
            dtype=dtype,
            numel=len(self._vectors.weights),
            buffer_numel=len(self._vectors.buffers),
            parameters=[
                {"name": x.name, "shape": x.shape, "role": role, "aliases": x.aliases}
                for x, role in zip(parameters, roles)
            ],
            **self._inventory.describe_policies(),
            has_whole_set_metrics=bool(self._whole_set),
            has_custom_step=self._task.step is not None,
            clips_per_sample=self._clipper is not None,
            privacy=self._privacy,
            optimizers=optimizers,
            warnings=list(dict.fromkeys(self._warnings)),
        )
        return fields, tensors

    def load_node(self, _: Tensors, node: int) -> Reply:
        """Builds a node's private dataset and returns its digest."""
        content, warnings = self._splits["train"].node_digest(node, self._generators.seed)
        is_stream = self._splits["train"].reader(node) is not None
        return {"digest": content, "warnings": warnings, "is_stream": is_stream}, {}

    def batches(self, tensors: Tensors, node: int, epoch: int) -> Reply:
        """Returns the batches of a node's sampler or stream in one epoch over its "shard"."""
        result = self._loader.epoch(node, tensors["shard"].numpy(), epoch)
        return {}, {name: torch.from_numpy(x) for name, x in vars(result).items()}

    def gradient(
        self,
        _: Tensors,
        seed: int,
        split: str,
        samples: Sequence[int],
        loan: dict[str, Any] | None = None,
        clip_norm: float = 0,
        **origin: Any,
    ) -> Reply:
        """Updates the shared vectors and returns the means over a batch.

        With `clip_norm`, it returns only the sum of the samples' clipped gradients.
        """
        self._vectors.load()
        if clip_norm and self._clipper is not None:
            return self._clipped_sum(seed, samples, clip_norm, origin)
        batch, count = self._training_batch(seed, split, samples, **origin)
        if self._task.step is not None:
            return self._custom_step(batch, count, loan)
        scores = self._objective.training_scores(batch)
        missing = self._backward(scores.loss)
        self._guard.check()
        self._vectors.store()
        if count == 0:  # a mean of no terms is 0 / 0
            self._vectors.gradient.nan_to_num_(0, 0, 0)
        fields, values = _scores_reply(scores, count, scale=1)
        return {**fields, "missing": missing}, values

    def optimizer_step(self, _: Tensors, loan: dict[str, Any], **vectors: Any) -> Reply:
        """See `TaskOptimizer.step`."""
        optimizer = self._optimizers[loan["field"]]
        untrained = self._inventory.state + self._inventory.constants
        before = {x: x.fingerprint() for x in untrained}
        fields = optimizer.step(Loan(**loan), self._arena, self._seed_step, **vectors)
        for slot in [x for x, old in before.items() if x.fingerprint() != old]:
            raise CorruptModelError(
                f"Task.{loan['field']} changed '{slot.name}', but may change only the parameters "
                "that it trains; update that tensor in Task.step"
            )
        return fields, {}

    def optimizer_schedule(self, _: Tensors, field: str, steps: int) -> Reply:
        """See `TaskOptimizer.schedule`."""
        self._seed_step(0)
        return self._optimizers[field].schedule(steps), {}

    def evaluate(self, _: Tensors, seed: int, split: str, samples: Sequence[int]) -> Reply:
        """Returns the sums over a batch."""
        if isinstance(self._splits[split], StreamSplit):
            raise TaskError(UNINDEXED_STREAM)
        self._vectors.load()
        batch, count = self._batch(digest(self._settings.seed, seed), split, samples)
        try:
            scores = self._objective.evaluation_scores(batch)
        except RuntimeError as error:
            if "does not require grad" not in str(error):
                raise
            raise TaskError(
                f"{format_error(error)}\nEvaluation runs under torch.no_grad(); decorate a loss "
                "that computes derivatives with @torch.enable_grad()"
            ) from None
        self._guard.check()
        return _scores_reply(scores, count, scale=count)

    def whole_set_metrics(self, _: Tensors, split: str, batches: Sequence[Sequence[int]]) -> Reply:
        """Returns the metrics over all `batches`, which are seeded as in `evaluate`."""
        self._vectors.load()
        metrics = self._whole_set.compute(
            self._batch(digest(self._settings.seed, x[0]), split, x)[0] for x in batches
        )
        self._guard.check()
        values = torch.tensor(list(metrics.values()), dtype=torch.float64, device="cpu")
        return {"metrics": list(metrics)}, {"values": values}

    def try_evaluation(self, _: Tensors, split: str, batch_size: int) -> Reply:
        """Returns the directions of the metrics and the warnings about them."""
        source = self._splits[split]
        if isinstance(source, (StreamSplit, PrivateSplit)):  # these are never evaluated
            return {"higher_is_better": {}, "warnings": []}, {}

        def read(seed: int, samples: Sequence[int]) -> tuple[Any, float]:
            return self._batch(digest(seed, samples[0]), split, samples)

        self._vectors.load()
        trial = EvaluationTrial(self._objective, self._whole_set, read, source.size, batch_size)
        with catch_warnings():
            simplefilter("ignore")  # such as that a class has no samples
            fields = {"higher_is_better": trial.directions(), "warnings": trial.warnings()}
            fields["warnings"] += trial.unsaved_state_warnings(self._inventory.unsaved_state())
        self._guard.check()
        return fields, {}

    def state_dict(self, _: Tensors) -> Reply:
        """Returns the metadata and tensors of a checkpoint."""
        if self._privacy_level() != "none":
            self._guard.check()  # a step that has raised an exception was not checked
        self._vectors.load()
        metadata, tensors = checkpoint.split_state_dict(self._model.state_dict(), self._extra_state)
        content = metadata | self._frozen.describe(tensors), tensors
        return content if self._settings.saves_frozen else self._frozen.omit(*content)

    def load_state_dict(self, tensors: Tensors, origin: str, metadata: dict[str, str]) -> Reply:
        """Writes a state dictionary to the shared vectors."""
        checkpoint.check_constants(self._inventory.constants, tensors, origin)
        self._vectors.load()
        saved = checkpoint.SavedModel(
            metadata, checkpoint.join_state_dict(metadata, tensors), origin
        )
        try:
            saved.load(self._model)
            saved.check_omitted(self._frozen.names)
        finally:
            self._reset_guard()
        self._vectors.store()
        return {}, {}

    def _backward(self, loss: torch.Tensor) -> list[bool]:
        """Returns the result of `SharedVectors.store_gradient`."""
        if not loss.requires_grad:
            raise TaskError("the loss has no gradient; is it detached from the model?")
        if self._uses_float16:
            return loss_scaling.scaled_backward(loss, self._model, self._vectors)
        loss.backward()
        return self._vectors.store_gradient()

    def _load_task(self) -> Task:
        def build() -> Task:
            seed_generators(self._settings.seed)
            task, self._source_code = load_task(self._settings)
            return task

        task = build()
        if not is_prepared_by_opacus(task.model):
            return task
        task, self._privacy = unwrap_opacus(build)
        if self._privacy is None and self._settings.privacy_level == "none":
            raise TaskError(
                "Task.model is prepared for Opacus, but not with one noise multiplier and "
                "clipping norm, so training would NOT be differentially private; set [privacy]"
            )
        return task

    def _privacy_level(self) -> str:
        level = self._settings.privacy_level
        return "sample" if level == "none" and self._privacy is not None else level

    def _reset_guard(self) -> None:
        if self._privacy_level() == "none":
            self._guard = ConstantGuard(self._inventory)
        else:
            self._guard = PrivacyGuard(self._inventory, self._model)

    def _check_overlap(self) -> None:
        if self._privacy_level() == "none":
            return
        train, test = self._splits["train"], getattr(self._splits.get("test"), "parts", ())
        check = OverlapCheck(self._privacy_level() == "sample", self._generators.seed, test)
        if isinstance(train, PrivateSplit):
            train.overlap = check
        self._warnings += check.add(dict(enumerate(train.parts)), self._shard_warnings)

    def _clipped_sum(
        self, seed: int, samples: Sequence[int], clip_norm: float, origin: dict[str, Any]
    ) -> Reply:
        """Attaches the sum, which the dtype of the shared gradient would round."""

        def read(part: Sequence[int]) -> tuple[Any, float]:
            own_seed = seed if part is samples else digest(seed, part)
            return self._training_batch(own_seed, "train", part, **origin)

        may_mix = may_mix_samples(self._task, self._splits["train"], samples)
        total = self._clipper.clipped_sum(read, samples, clip_norm, may_mix)
        self._guard.check()
        self._vectors.store()
        fields, values = _scores_reply(Scores(torch.zeros(())), len(samples), scale=1)
        return {**fields, "missing": []}, {**values, "clipped_sum": total}

    def _prepare_clipper(self) -> None:
        if is_prepared_by_opacus(self._model):
            raise TaskError(
                "Task.optimizer prepares the model for Opacus; return the plain optimizer, and "
                'set privacy.level = "sample"'
            )
        is_per_sample = self._privacy_level() == "sample"
        # The program explains why it refuses the others.
        if not is_per_sample or self._task.step is not None or self._inventory.state:
            return
        name = "test" if self._settings.node_sizes else "train"
        if isinstance(self._splits[name], StreamSplit) or self._task.batch_sampler is not None:
            return
        if self._uses_float16:
            raise TaskError('DP-SGD has no loss scaling for float16; use "bfloat16" or float32')

        def read(samples: Sequence[int]) -> tuple[Any, float]:
            return self._batch(0, name, list(samples))

        self._guard.check()
        self._clipper = PerSampleClipper(self._objective)
        self._reset_guard()  # the clipper changes settings of layers
        self._clipper.check(read, self._splits[name].size, self._generators.seed)

    def _custom_step(self, batch: Any, count: float, loan: dict[str, Any] | None) -> Reply:
        """Runs ``Task.step``. The weights stay, and the gradient is the old minus the new ones."""
        optimizer, vectors, fields = self._optimizers["optimizer"], self._vectors, {}
        vectors.gradient.copy_(vectors.weights)
        if loan is None:
            scores = self._objective.step_scores(batch, optimizer.create().value)
        else:
            with optimizer.borrowed(Loan(**loan), self._arena, optimizer.parameters, fields) as own:
                scores = self._objective.step_scores(batch, own.value)
        self._guard.check()
        vectors.store()
        update = vectors.gradient - vectors.weights
        vectors.weights.copy_(vectors.gradient)
        vectors.gradient.copy_(update)
        means, values = _scores_reply(scores, count, scale=1)
        return {**fields, **means, "missing": []}, values

    def _seed_step(self, seed: int) -> None:
        self._generators.seed(digest(self._settings.seed, seed))

    def _try_optimizer(self, optimizer: TaskOptimizer, batch: Callable[[int], Any]) -> dict:
        """Returns the optimizer's description, and leaves the shared vectors unchanged."""
        initial = self._vectors.weights.clone()

        def reset() -> None:
            self._vectors.weights.copy_(initial)
            self._vectors.load()

        def custom_step(optimizers: Any) -> None:
            self._objective.step_scores(batch(0), optimizers)

        self._warnings += optimizer.warnings()
        try:
            trial = OptimizerTrial(optimizer, reset, self._seed_step, custom_step).run(
                self._settings.splits_optimizer
            )
        except TaskError:
            raise
        except Exception as error:
            raise TaskError(
                f"in a trial step of Task.{optimizer.field}: {format_error(error)}"
            ) from None
        return {**optimizer.describe(), **trial}

    def _training_batch(
        self,
        seed: int,
        split: str,
        samples: Sequence[int],
        node: int | None = None,
        upcoming: Sequence[Any] = (),
        data_digest: int | None = None,
    ) -> tuple[Any, float]:
        """Like `_batch`, for a batch that `node` has drawn, or else for a trial step.

        `data_digest` is another worker's reply to `load_node`.
        """
        if split != "train":
            return self._batch(seed, split, samples)
        if node is None:
            return self._batch(seed, split, self._loader.trial_samples(0) or samples)
        if data_digest is not None and data_digest != self.load_node({}, node)[0]["digest"]:
            raise TaskError(
                f"Task.train({node}) gives other samples in each worker process; seed its random "
                "generators (the global ones are already seeded), and do not modify its data"
            )
        request = Request(node, tuple(samples), seed)
        batch, size = self._loader.read(request, upcoming, self._generators)
        batch = self._on_device(batch)
        return batch, self._objective.count(batch, size)

    def _batch(self, seed: int, split: str, samples: Sequence[int]) -> tuple[Any, float]:
        """Seeds the generators, and returns a batch and its weight in means."""
        if isinstance(source := self._splits[split], PrivateSplit):
            source.prepare(samples, seed)
        self._generators.seed(seed)
        batch = self._read(split, samples)
        return batch, self._objective.count(batch, len(samples))

    def _read(self, split: str, samples: Sequence[int]) -> Any:
        """Collates a batch, which the task may modify in place."""
        return self._on_device(read_batch(self._task, self._splits[split], samples))

    def _on_device(self, batch: Any) -> Any:
        device = self._objective.device
        return batch if device.type == "cpu" else to_device(batch, device)

    def _trial_batches(self) -> Callable[[int], Any]:
        """Finds the task's generators, and returns a function that copies trial batch 0 or 1."""

        def read(index: int) -> Any:
            name = "test" if self._settings.node_sizes else "train"
            split, size = self._splits[name], self._settings.batch_size
            samples = (split.last_batch if index else split.first_batch)(size)
            drawn = self._loader.trial_samples(index)
            return self._read(name, drawn or samples)

        def copy_of(index: int) -> Any:
            batch = cached(index)
            try:
                return copy.deepcopy(batch)
            except Exception:  # it holds an iterator, an open file or an autograd graph
                self._generators.seed(self._settings.seed)
                return read(index)

        cached = functools.cache(read)
        cached(0)  # may create generators
        datasets = [part for x in self._splits.values() for part in x.parts]
        self._generators = Generators([self._task, *datasets], self._objective.device)
        return copy_of

    def _prepare_model(self, batch: Callable[[int], Any]) -> None:
        """Materializes lazy modules, loads the initial weights and takes the inventory."""
        settings = self._settings
        if _lazy_names(self._model):
            self._objective.evaluation_scores(batch(0))
        if names := _lazy_names(self._model):
            raise TaskError(
                f"'{names[0]}' is lazy and unused in eval mode; initialize it in the task"
            )
        if path := settings.init_from:
            saved = checkpoint.SavedModel(*checkpoint.read_state_dict(path), path)
            self._warnings += saved.load_initial(self._model)
        for field in OPTIMIZER_FIELDS:
            if getattr(self._task, field) is not None:
                self._optimizers[field] = TaskOptimizer(self._task, field, self._model)
        extra_state = checkpoint.extra_state(self._model.state_dict())
        self._inventory = take_inventory(
            self._objective, lambda i: self._trial_pass(batch(i)), self._privacy_level() != "none"
        )
        self._warnings += self._inventory.warnings
        self._frozen = checkpoint.FrozenTensors(self._model, self._inventory.constants)
        if path:
            saved.check_omitted(self._frozen.names)
        if self._uses_float16 and self._task.step is not None:
            self._warnings.append(loss_scaling.UNSCALED_STEP)
        # Extra state that the trial could not restore belongs to the worker, not to a node.
        restored = checkpoint.extra_state(self._model.state_dict())
        self._extra_state = {name for name, x in extra_state.items() if restored.get(name) == x}
        self._warnings += checkpoint.checkpoint_warnings(self._model, self._extra_state)

    def _trial_pass(self, batch: Any) -> torch.Tensor:
        self._generators.seed(self._settings.seed)
        if self._task.step is None:
            loss = self._objective.training_scores(batch).loss
        else:
            self._model.zero_grad(set_to_none=True)
            loss = self._objective.step_scores(
                batch, self._optimizers["optimizer"].create().value
            ).loss
        nodes = autograd_nodes(loss)
        if self._uses is None:
            self._uses = ParameterUses(nodes)
            is_cast = self._settings.autocast == "float16"
            self._uses_float16 = is_cast or loss_scaling.uses_float16(self._model, nodes)
        # A parameter that is new in each pass, as in PEFT's DoRA, is only a temporary.
        earlier, self._foreign = self._foreign, foreign_parameters(nodes, self._model)
        if earlier & self._foreign:
            self._warnings.append(
                "the loss uses parameters outside Task.model, which are not trained; add them to "
                "the model, or freeze them with requires_grad_(False)"
            )
        with self._objective.evaluating():  # an override of train() may modify weights
            return loss.detach()

    def _describe_data(self) -> Reply:
        train = self._splits["train"]
        fields = {"perplexity": bool(self._task.perplexity), "node_sizes": train.node_sizes}
        fields["test_node_sizes"] = getattr(self._splits.get("test"), "node_sizes", [])
        tensors = {}
        if self._task.labels is not None:
            tensors["train.labels"] = class_indices(self._task.labels, train.size)
        for name, split in self._splits.items():
            content, warnings = split.digest(self._generators.seed)
            fields[name] = {
                "size": split.size,
                "digest": digest(split.size, split.node_sizes, content),
            }
            self._warnings += warnings
        # Workers, hosts and resumed runs compare this digest, so it covers the whole task.
        values = [x.value for x in self._inventory.parameters + self._inventory.constants]
        fields["train"]["digest"] = digest(fields["train"], tensors, self._source_code, values)
        fields["train"]["loading"] = self._loader.describe()
        return fields, tensors


def _lazy_names(model: torch.nn.Module) -> list[str]:
    tensors = [*model.named_parameters(), *model.named_buffers()]
    return [name for name, x in tensors if torch.nn.parameter.is_lazy(x)]


def _scores_reply(scores: Scores, count: float, scale: float) -> Reply:
    """Multiplies the means by `scale`. A mean of no terms is sent as 0 instead of NaN."""
    values = [x * scale if count else 0 for x in (scores.loss.item(), *scores.metrics.values())]
    fields = {"metrics": list(scores.metrics), "count": count}
    return fields, {"values": np.array(values, np.float64)}
