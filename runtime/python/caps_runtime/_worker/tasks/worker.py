"""The requests that the worker of a task answers."""

from __future__ import annotations

import contextlib
import copy
import functools
import json
import os
from collections.abc import Callable, Sequence
from typing import Any
from warnings import catch_warnings, simplefilter

import numpy as np
import torch

from ...task import Task
from ..data.datasets import (
    UNINDEXED_STREAM,
    PrivateSplit,
    Split,
    class_indices,
    open_splits,
    read_batch,
    to_device,
)
from ..data.loader import Loader
from ..data.overlap import OverlapCheck
from ..data.prefetch import Request
from ..data.streams import StreamSplit
from ..errors import ProtocolError, TaskError, format_error
from ..evaluation.evaluation_trial import EvaluationTrial
from ..evaluation.whole_set import WholeSetMetrics
from ..model import checkpoint
from ..model.inventory import take_inventory
from ..model.objective import Objective, Scores, foreign_parameters
from ..model.roles import ParameterUses, autograd_nodes, parameter_roles
from ..model.vectors import ConstantGuard, PrivacyGuard, SharedVectors
from ..optimization.loans import BorrowedOptimizer, Loans, Rates
from ..optimization.optimizer_trial import OptimizerTrial
from ..optimization.optimizers import OPTIMIZER_FIELDS, TaskOptimizer
from ..transport.arena import Arena, Place
from ..transport.channel import Channel
from ..transport.tensors import Reply, RequestHandler, Tensors, encode
from ..user_code.generators import Generators
from ..user_code.loading import Settings, load_task
from ..user_code.reproducibility import digest, seed_generators, use_deterministic_kernels
from . import loss_scaling
from .functions import FunctionCall
from .per_sample import PerSampleClipper, is_prepared_by_opacus, unwrap_opacus
from .private_failures import PrivateClientTrainer
from .training import Session, Step, StepResult, Trainer


class Worker(RequestHandler):
    """Receives `load`, then `describe`, then the other requests in any order."""

    def __init__(self, memory_fd: int, channel: Channel | None = None) -> None:
        self._memory_fd, self._channel = memory_fd, channel
        self._arena = Arena(memory_fd)
        self._loans = Loans(self._arena, self._make_borrower)
        self._session: Session | None = None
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
        #: The number of samples in the latest batch of the current request.
        self._batch_size: int | None = None

    def dispatch(self, method: str, tensors: Tensors, fields: dict[str, Any]) -> Reply:
        if written := fields.pop("written", None):
            self._vectors.forget(written)
        self._batch_size = None
        try:
            return super().dispatch(method, tensors, fields)
        except (TaskError, ProtocolError):
            raise
        except Exception as error:
            is_evaluation = method in ("evaluate", "try_evaluation", "whole_set_metrics")
            if advice := self._single_sample_advice(is_evaluation):
                raise TaskError(format_error(error) + advice) from None
            raise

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
            reason = format_error(error) + self._single_sample_advice(is_evaluation=False)
            raise TaskError(f"in a trial step before training: {reason}") from None
        parameters = self._inventory.parameters
        is_double = any(x.value.dtype == torch.float64 for x in parameters)
        dtype = "float64" if is_double else self._settings.dtype
        self._vectors = SharedVectors(self._memory_fd, self._inventory, getattr(torch, dtype))
        self._reset_guard()
        self._trainer = (PrivateClientTrainer if self._settings.noises_uploads else Trainer)(
            self._objective,
            self._vectors,
            self._training_batch,
            lambda: self._guard.check(),
            self._uses_float16,
        )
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
            is_on_device=self._objective.device.type != "cpu",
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
        step: dict[str, Any],
        loan: dict[str, Any] | None = None,
        rates: dict[str, Any] | None = None,
        clip_norm: float = 0,
    ) -> Reply:
        """Updates the shared vectors and returns the means over the batches of a `Step`.

        With `clip_norm`, it returns only the sum of the samples' clipped gradients. A custom step
        gets a `loan` and `rates`, unless it is a trial.
        """
        self._vectors.load()
        if clip_norm and self._clipper is not None:
            return self._clipped_sum(clip_norm, **step["batches"][0])

        def optimizers() -> Any:
            if loan is None:
                return contextlib.nullcontext(self._optimizers["optimizer"].create())
            return borrowed.scheduled(Rates(**rates))

        borrowed = loan and self._loans.borrow(loan)[0]
        if self._task.step is None:
            result = self._trainer.gradient(Step(**step))
        else:
            result = self._trainer.custom_step(Step(**step), optimizers)
        self._vectors.store()
        self._vectors.store_gradients(result.gradients)
        fields, values = result.reply()
        return {**fields, "state": loan and self._loans.give_back()[0]}, values

    def begin_training(
        self, _: Tensors, loans: Sequence[dict] = (), mu: float = 0, **terms: Place
    ) -> Reply:
        """Loads a node's model for `train_step` and `compute`; see `Session`."""
        self._vectors.load()
        vectors = {name: self._arena.vector(x) for name, x in terms.items()}
        self._session = Session(self._trainer, self._loans.borrow(*loans), mu, **vectors)
        return {}, {}

    def train_step(self, _: Tensors, step: dict, rates: dict | None, is_last: bool) -> Reply:
        return self._session.step(Step(**step), rates and Rates(**rates), is_last)

    def compute(
        self,
        tensors: Tensors,
        step: dict,
        rates: dict | None,
        seed: int,
        names: Sequence[str] = (),
        **fields: Any,
    ) -> Reply:
        """Runs a function of the protocol, whose arguments are the numbered `tensors`."""

        def seed_all(protocol: Any) -> None:
            protocol.generators.seed(step["batches"][0]["seed"] if step["batches"] else seed)
            self._generators.seed(seed)

        call = FunctionCall(
            self._session, Step(**step), rates and Rates(**rates), self._ask_program
        )
        arguments = {name: tensors[str(index)] for index, name in enumerate(names)}
        return call.run(arguments=arguments, seed=seed_all, **fields)

    def end_training(self, _: Tensors) -> Reply:
        """Writes the model back, and returns the optimizers' state."""
        self._session.reload()
        self._session = None
        self._vectors.store()
        return {"states": self._loans.give_back()}, {}

    def optimizer_step(self, _: Tensors, loan: dict, rates: dict, skipped: Sequence[bool]) -> Reply:
        """Updates the loan's part of the shared weights with that of the shared gradient."""
        optimizer = self._borrow(loan)
        own = {name: self._vectors.parameters[name] for name in loan["parameters"]}
        gradients = {
            k: None if skip else x.load_gradient() for (k, x), skip in zip(own.items(), skipped)
        }
        optimizer.step(gradients, Rates(**rates))
        for parameter in own.values():
            parameter.store()
        return {"state": self._loans.give_back()[0]}, {}

    def read_optimizer_state(self, _: Tensors, loan: dict, name: str) -> Reply:
        """Writes one kind of state to the shared gradient."""
        self._vectors.store_gradients(self._borrow(loan).read(name))
        self._vectors.forget(["gradient"])
        return {}, {}

    def write_optimizer_state(self, _: Tensors, loan: dict, name: str) -> Reply:
        """The inverse of `read_optimizer_state`."""
        values = {x: self._vectors.parameters[x].load_gradient() for x in loan["parameters"]}
        self._borrow(loan).write(name, values)
        return {"state": self._loans.give_back()[0]}, {}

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
        scores = self._evaluation_scores(batch)
        sums = np.array(scores.values(count), np.float64) * count
        return {"metrics": list(scores.metrics), "count": count}, {"values": sums}

    def evaluate_step(self, _: Tensors, step: dict[str, Any]) -> Reply:
        """Returns the means over the training batches of a `Step`, in evaluation mode."""
        result = StepResult()
        for description in step["batches"]:
            self._vectors.load()
            batch, count = self._training_batch(**description)
            result.scores.append((self._evaluation_scores(batch), count))
        return result.reply()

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

    def _evaluation_scores(self, batch: Any) -> Scores:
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
        return scores

    def _single_sample_advice(self, is_evaluation: bool) -> str:
        """Returns a line to append to the task's exception if its batch had one sample."""
        if self._batch_size != 1 or self._privacy_level() == "sample":  # DP-SGD splits batches
            return ""
        if is_evaluation:
            remedy = "choose an evaluation.batch_size that leaves no such batch"
        elif self._task.batch_sampler is not None:
            remedy = "make Task.batch_sampler yield at least two indices per batch"
        elif self._settings.batch_size == 1:
            remedy = "increase training.batch_size"
        else:
            remedy = "give every node at least two samples"
            if not self._settings.drop_last:
                remedy = f"set training.drop_last = true, and {remedy}"
        return (
            "\nThe batch had one sample. If the model needs more, as with batch normalization or "
            f"squeeze(), {remedy}"
        )

    def _make_borrower(self, field: str) -> BorrowedOptimizer:
        untrained = self._inventory.state + self._inventory.constants
        return BorrowedOptimizer(self._optimizers[field], self._vectors, untrained, self._seed_step)

    def _borrow(self, loan: dict[str, Any]) -> BorrowedOptimizer:
        """Loads the parameters of a loan, and its state."""
        for name in loan["parameters"]:
            self._vectors.parameters[name].load()
        self._vectors.restart(())
        return self._loans.borrow(loan)[0]

    def _ask_program(self, fields: dict[str, Any]) -> None:
        """Has the program step a built-in optimizer."""
        self._channel.send(encode({"fields": json.dumps(fields)}, {}))
        if not self._channel.receive():
            os._exit(0)  # the program has ended
        self._vectors.forget(["weights"])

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
        self, clip_norm: float, seed: int, samples: Sequence[int], **origin: Any
    ) -> Reply:
        """Attaches the sum, which the dtype of the shared gradient would round."""

        def read(part: Sequence[int]) -> tuple[Any, float]:
            return self._training_batch(digest(seed, part), samples=part, **origin)

        total = self._clipper.clipped_sum(read, samples, clip_norm)
        self._guard.check()
        self._vectors.store()
        fields, values = StepResult([(Scores(torch.zeros(())), len(samples))]).reply()
        return fields, {**values, "clipped_sum": total}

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

        self._clipper = PerSampleClipper(self._objective)
        self._clipper.check(read, self._splits[name].size, self._generators.seed)

    def _seed_step(self, seed: int) -> None:
        self._generators.seed(digest(self._settings.seed, seed))

    def _try_optimizer(self, optimizer: TaskOptimizer, batch: Callable[[int], Any]) -> dict:
        """Returns the optimizer's description, and leaves the shared vectors unchanged."""
        initial = self._vectors.weights.clone()

        def reset() -> None:
            self._vectors.weights.copy_(initial)
            self._vectors.load()

        def custom_step(optimizers: Any, number: int) -> None:
            self._objective.step_scores(batch(0), optimizers, number)

        self._warnings += optimizer.warnings()
        trial = OptimizerTrial(optimizer, reset, self._seed_step, custom_step)
        try:
            facts = trial.run(self._settings.splits_optimizer)
            if self._settings.is_federated:
                self._warnings += trial.restart_warnings()
        except TaskError:
            raise
        except Exception as error:
            raise TaskError(
                f"in a trial step of Task.{optimizer.field}: {format_error(error)}"
            ) from None
        return {**optimizer.describe(), **facts}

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
        batch, self._batch_size = self._loader.read(request, upcoming, self._generators)
        batch = self._on_device(batch)
        return batch, self._objective.count(batch, self._batch_size)

    def _batch(self, seed: int, split: str, samples: Sequence[int]) -> tuple[Any, float]:
        """Seeds the generators, and returns a batch and its weight in means."""
        if isinstance(source := self._splits[split], PrivateSplit):
            source.prepare(samples, seed)
        self._generators.seed(seed)
        batch = self._read(split, samples)
        return batch, self._objective.count(batch, len(samples))

    def _read(self, split: str, samples: Sequence[int]) -> Any:
        """Collates a batch, which the task may modify in place."""
        source = self._splits[split]
        batch = read_batch(self._task, source, samples)
        is_stream = isinstance(source, StreamSplit)  # one index stands for a whole trial batch
        self._batch_size = len(source.fetch(samples) if is_stream else samples)
        return self._on_device(batch)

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
        self._warnings += self._optimizer_warnings()
        # Extra state that the trial could not restore belongs to the worker, not to a node.
        restored = checkpoint.extra_state(self._model.state_dict())
        self._extra_state = {name for name, x in extra_state.items() if restored.get(name) == x}
        self._warnings += checkpoint.checkpoint_warnings(self._model, self._extra_state)

    def _optimizer_warnings(self) -> list[str]:
        task, device = self._task, self._objective.device
        if task.step and any(x.value.dtype == torch.bfloat16 for x in self._inventory.parameters):
            return [
                "Task.step updates bfloat16 parameters without master weights, so small updates "
                "round to zero; keep them in float32, and use torch.autocast in the step"
            ]
        if task.optimizer is None and device.type != "cpu":
            return [
                "[optimizer] steps outside the worker, so weights and gradients leave "
                f'"{device.type}" in every step; with Task.optimizer, local steps stay there'
            ]
        return []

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
