"""The executor of a task, which computes gradients, steps and evaluations for any node.

An executor has one copy of the user's model. Each request brings a node's weights, buffers and
optimizer state, so any executor can serve it. They are in shared memory for a forked executor, and
on the GPU for one within the runtime's process; see process/embedded.py.

Two independent settings are about privacy. The privacy level ("none", "sample" or "client") selects
differential privacy. ``data.node_sizes`` makes the datasets private: only a node's own host has its
samples, so dry runs use the test set.
"""

from __future__ import annotations

import contextlib
import copy
import dataclasses
import functools
import sys
import time
from collections.abc import Callable, Sequence
from types import ModuleType
from typing import Any, ClassVar
from warnings import catch_warnings, simplefilter

import numpy as np
import torch

from ...task import Task
from .. import linux
from ..data.augmentation import check_held_out_samples
from ..data.datasets import (
    UNINDEXED_STREAM,
    PrivateSplit,
    Split,
    class_indices,
    has_whole_samples,
    open_splits,
    read_batch,
)
from ..data.loader import Loader
from ..data.overlap import OverlapCheck
from ..data.prefetch import Request
from ..data.random_splits import build_with_fixed_splits
from ..data.streams import StreamSplit
from ..devices import count_and_free_bytes, is_out_of_memory, to_device
from ..errors import CorruptModelError, ProtocolError, TaskError, format_error
from ..evaluation.evaluation_dry_run import EvaluationDryRun
from ..evaluation.whole_set import WholeSetMetrics
from ..lanes.pool import LanePool
from ..lanes.steps import gradient_in_lane, train_in_lane
from ..model import checkpoint
from ..model.device_vectors import DeviceVectors
from ..model.guards import PrivacyGuard, SharingGuard
from ..model.inventory import take_inventory
from ..model.objective import Objective, Scores, foreign_parameters
from ..model.parts import describe_parts
from ..model.roles import ParameterUses, autograd_nodes, parameter_roles
from ..model.vectors import SharedVectors
from ..names import plain_state_dict
from ..optimization.optimizer_dry_run import OptimizerDryRun
from ..optimization.optimizers import OPTIMIZER_FIELDS, TaskOptimizer
from ..optimization.shared_optimizers import OptimizerPool, SharedOptimizer
from ..steps import loss_scaling
from ..steps.training import Session, StepResult, Trainer
from ..transport import task_wire as wire
from ..transport.channel import Channel, RequestHandler
from ..transport.channel_wire import Done, WrongGuess
from ..transport.heap import DeviceHeap, Heap, VectorHeap
from ..user_code.determinism import use_deterministic_kernels
from ..user_code.embedding import process_settings, python_library_for
from ..user_code.generators import Generators
from ..user_code.loading import has_fixed_attributes, load_task
from ..user_code.reproducibility import derive_seed, digest, seed_generators
from .device_reports import DeviceReports
from .functions import FunctionCall
from .per_sample import PerSampleClipper, is_prepared_by_opacus, unwrap_opacus
from .private_failures import PrivateClientTrainer, PrivatePasses

_FULL_DEVICE_ADVICE = (
    "\nThe GPU is out of memory. Use smaller batches with training.accumulation_steps, or set "
    'model.device = "cpu" to keep the nodes\' vectors on the host'
)


class Executor(RequestHandler):
    """Holds the user's model and data, and has one method for each request of the runtime.

    The first requests are `load` and `describe`. The others follow in any order.
    runtime/bridge/tasks/task_wire.hpp documents them.
    """

    records: ClassVar[ModuleType] = wire

    def __init__(self, memory_fd: int | None, channel: Channel | None = None) -> None:
        """`memory_fd` is the shared memory; None within the runtime's process."""
        self._memory_fd, self._channel = memory_fd, channel
        self._lanes: LanePool | None = None
        #: Why there are no lanes for a model on a GPU.
        self._obstacle = ""
        self._reports: DeviceReports | None = None
        self._session: Session | None = None
        self._optimizers: dict[str, TaskOptimizer] = {}
        self._splits: dict[str, Split | PrivateSplit | StreamSplit] = {}
        self._source_code: list[bytes] = []
        self._warnings: list[str] = []
        #: Parameters outside the model that the latest dry run used.
        self._foreign: set[torch.nn.Parameter] = set()
        #: From the first dry run; TorchScript fuses operations in later ones.
        self._uses: ParameterUses | None = None
        self._uses_float16 = False
        self._has_unchecked_split = False
        #: The settings that the task has given to Opacus.
        self._privacy: dict[str, float] | None = None
        self._clipper: PerSampleClipper | None = None
        #: The number of samples in the latest batch of the current request.
        self._batch_size: int | None = None

    def dispatch(self, method: str, request: Any) -> object:
        self._batch_size = None
        is_evaluation = method in ("evaluate", "try_evaluation", "whole_set_metrics")
        try:
            return super().dispatch(method, request)
        except (CorruptModelError, ProtocolError):
            raise
        except Exception as error:
            if method in ("gradient", "train") and self._has_guessed_wrong():
                return WrongGuess()
            if isinstance(error, TaskError):
                raise
            if is_out_of_memory(error):
                raise TaskError(format_error(error) + _FULL_DEVICE_ADVICE) from None
            if advice := self._single_sample_advice(is_evaluation):
                raise TaskError(format_error(error) + advice) from None
            raise
        finally:
            if self._reports is not None:
                obstacle = self._lanes.obstacle if self._lanes else self._obstacle
                self._reports.after_request(method, is_evaluation, obstacle)

    def load(self, request: wire.Load) -> wire.Loaded:
        """Builds the model and the datasets, unless the task moves to the runtime's process."""
        settings = self._settings = request.settings
        seed_generators(settings.seed)
        earlier = process_settings()
        # Only the first executor of a process is offered the runtime's library.
        task = self._load_task(settings.holdouts.has_other_seed and bool(request.runtime_library))
        # A private run must survive a pass that makes the GPU unusable.
        if self._privacy_level() != "none":
            self._obstacle = "the run is private"
        elif process_settings() != earlier:
            self._obstacle = (
                "the task sets the directory, CUDA_VISIBLE_DEVICES, the default dtype or a signal "
                "handler, and so needs a process of its own"
            )
        elif library := python_library_for(task, request):
            return wire.Loaded(
                python_library=library,
                python_program=sys.executable,
                has_unchecked_split=self._has_unchecked_split,
            )
        elif request.runtime_library:
            self._obstacle = "the program is built for another PyTorch, or Python has no libpython"
        self._objective = Objective(task, settings.autocast)
        self._splits, warnings = open_splits(task, settings, self._objective.device)
        self._shard_warnings = warnings["train"]
        self._warnings += [text for found in warnings.values() for text in found]
        self._loader = Loader(task, self._splits["train"], settings)
        self._warnings += self._objective.warnings()
        self._task, self._model = task, self._objective.model
        self._whole_set = WholeSetMetrics(self._objective)
        device = self._objective.device
        self._passes = PrivatePasses(device, self._settings.hides_failures)
        use_deterministic_kernels(device)
        if settings.autocast == "float16":
            loss_scaling.allow_repeated_backward()
        if device.type != "cpu" and self._channel is not None:
            self._reports = DeviceReports(device, self._channel)
        self._heap: VectorHeap = (
            DeviceHeap(device) if self._memory_fd is None else Heap(self._memory_fd)
        )
        count, free_bytes = count_and_free_bytes(device)
        # Prefetching processes cannot use the device.
        for split in self._splits.values() if self._memory_fd is None and not task.prefetch else ():
            if isinstance(split, Split):
                split.keep_on(device, free_bytes // 8)
        return wire.Loaded(
            str(device), count, free_bytes, has_unchecked_split=self._has_unchecked_split
        )

    def describe(self, _: wire.Describe) -> wire.Description:
        """Checks the task with dry runs, and returns what the runtime needs to plan the run."""
        try:
            batch = self._dry_run_batches()
            self._prepare_model(batch)
        except TaskError:
            raise
        except Exception as error:
            reason = format_error(error) + self._single_sample_advice(is_evaluation=False)
            raise TaskError(f"in a dry run before training: {reason}") from None
        # Now that each node's values are known, they can be laid out in flat vectors.
        self._vectors = self._make_vectors()
        self._optimizer_pool = OptimizerPool(
            self._heap, self._objective.device, self._make_shared_optimizer
        )
        self._reset_guard()
        parts = (
            self._objective,
            self._vectors,
            self._training_batch,
            lambda: self._guard.check(),
            self._uses_float16,
        )
        # If clients add the noise to their own uploads, a failed step must not end the run.
        is_private = self._settings.noises_uploads
        self._trainer = (
            PrivateClientTrainer(*parts, self._passes) if is_private else Trainer(*parts)
        )
        # The optimizers step the shared vectors, so these checks must wait until those exist.
        optimizers = {
            field: self._try_optimizer(optimizer, batch)
            for field, optimizer in self._optimizers.items()
        }
        self._check_overlap()
        self._prepare_clipper()
        # Accept the constants as the dry runs have left them, except with differential privacy.
        if self._privacy_level() == "none":
            self._reset_guard()
        elif not self._inventory.state:  # with state, the runtime refuses the run
            self._guard.check()  # the dry runs may have read training samples too
        result = self._description(optimizers)
        check_held_out_samples(
            self._task, self._settings, self._splits["train"], self._generators.seed
        )
        if self._heap.device.type == "cuda":
            assert isinstance(self._vectors, DeviceVectors) and self._reports is not None
            self._lanes = LanePool(
                self._trainer,
                self._vectors,
                self._generators,
                self._settings.nodes,
                self._reports.reported,
            )
        linux.release_freed_memory()  # the dry runs have needed several copies of the model
        return result

    def skip_passes(self, request: wire.SkipPasses) -> None:
        self._passes.skipped = request.ids

    def store_model(self, request: wire.StoreModel) -> None:
        """Copies the model, as the previous request has left it, to the runtime's vectors."""
        self._vectors.copy_to(request.model)

    def load_node(self, request: wire.LoadNode) -> wire.LoadedNode:
        """Builds a node's private dataset, and returns its digest."""
        split = self._splits["train"]
        assert isinstance(split, PrivateSplit)
        content, warnings = split.node_digest(request.node, self._generators.seed)
        return wire.LoadedNode(content, split.reader(request.node) is not None, warnings)

    def batches(self, request: wire.Batches) -> wire.EpochBatches:
        """Lists the batches that a node's sampler or iterable dataset forms in one epoch."""
        epoch = self._loader.epoch(request.node, np.array(request.shard, np.int64), request.epoch)
        return wire.EpochBatches(epoch.samples.tolist(), epoch.ends.tolist())

    def gradient(self, request: wire.Gradient) -> wire.ComputedGradient:
        """Computes a step's gradient, or for DP-SGD, the sum of clipped per-sample gradients."""
        vectors, step = self._vectors, request.step
        if self._lanes and self._lanes.accepts(step) and request.result.dtype == vectors.dtype:
            assert isinstance(vectors, DeviceVectors)
            return gradient_in_lane(self._lanes, vectors, request)
        vectors.read(request.model, is_for_steps=True)
        if request.clip_norm and self._clipper is not None:
            total = self._clipped_sum(self._clipper, step.batches[0], request.clip_norm)
            self._heap.at(request.result).copy_(total)
            result = StepResult([(Scores(torch.zeros(())), len(step.batches[0].samples))])
        else:
            result = (
                self._custom_step(request)
                if self._task.step is not None
                else self._trainer.gradient(step)
            )
            vectors.store_gradients(result.gradients, request.result)
        vectors.store()
        report = result.report(vectors)
        returned = (
            None if request.optimizer_state is None else self._optimizer_pool.return_state()[0]
        )
        return wire.ComputedGradient(report, vectors.has_new_weights(), returned)

    def train(self, request: wire.Train) -> wire.TakenSteps:
        """Takes local steps until the time is up. The next request continues the session.

        In a session, one node's model stays in this executor for several steps.
        """
        deadline = time.monotonic() + request.seconds
        if request.start is not None:
            states = request.start.optimizer_states
            if (
                self._lanes
                and self._lanes.accepts(request.steps[0])
                and self._steps_in_place(states)
            ):
                assert isinstance(self._vectors, DeviceVectors)
                return train_in_lane(
                    self._lanes, self._vectors, self._trainer, self._optimizer_pool, request
                )
            self._session = self._start_session(request.start, is_for_steps=True)
        assert self._session is not None
        reports = []
        for step in request.steps:
            is_last = request.is_last and step is request.steps[-1]
            reports.append(self._session.step(step, is_last))
            if is_last:
                self._session = None
                self._vectors.store()
                return wire.TakenSteps(reports, self._optimizer_pool.return_state())
            if time.monotonic() >= deadline:
                break
        return wire.TakenSteps(reports, None)

    def compute(self, request: wire.Compute) -> wire.FunctionValues | wire.UpdateNeeded:
        """Runs a function that a protocol has passed to ``node.compute``."""
        call = FunctionCall(self._start_session(request.start), request, self._ask_runtime)
        result = call.run(self._generators)
        result.optimizer_states = self._optimizer_pool.return_state()
        return result

    def optimizer_step(self, request: wire.OptimizerStep) -> wire.OptimizerOutput:
        """Applies the task's optimizer to a gradient that the protocol provides."""
        vectors = self._vectors
        if isinstance(vectors, DeviceVectors) and self._steps_in_place([request.optimizer_state]):
            (optimizer,) = self._optimizer_pool.load_state(request.optimizer_state)
            weights = self._heap.at(vectors.place(request.weights))
            gradient = self._heap.at(vectors.place(request.gradient))
            if any(request.skipped) or not optimizer.step_flat(
                weights, gradient.clone(), request.rates
            ):
                if optimizer.runs_user_code():
                    vectors.hide_earlier_steps()
                with vectors.in_place(weights):
                    self._step_optimizer(optimizer, request)
            return self._optimizer_pool.return_state()[0]
        # Only this optimizer's parameters take part, so load and store no others.
        vectors.edit_weights(request.weights)
        (optimizer,) = self._optimizer_pool.load_state(request.optimizer_state)
        if optimizer.runs_user_code():
            vectors.hide_earlier_steps()
        for name in optimizer.names:
            vectors.parameters[name].load()
        self._step_optimizer(optimizer, request)
        if not optimizer.is_stock:
            self._guard.check()
        vectors.store_weights(optimizer.names)
        vectors.release_gradients()
        return self._optimizer_pool.return_state()[0]

    def store_optimizer_state(self, request: wire.StoreOptimizerState) -> None:
        if self._lanes:  # the state may have been created there
            self._lanes.join()
        self._optimizer_pool.store(request.vectors)

    def read_optimizer_state(self, request: wire.ReadOptimizerState) -> None:
        self._vectors.isolate()
        state = self._optimizer_pool.load_state(request.optimizer_state)[0].read(request.name)
        self._vectors.store_gradients(state, self._vectors.place(request.values))

    def write_optimizer_state(self, request: wire.WriteOptimizerState) -> wire.OptimizerOutput:
        self._vectors.isolate()
        (optimizer,) = self._optimizer_pool.load_state(request.optimizer_state)
        optimizer.write(request.name, self._vectors.load_gradients(request.values, optimizer.names))
        return self._optimizer_pool.return_state()[0]

    def optimizer_schedule(self, request: wire.OptimizerSchedule) -> wire.ScheduleTable:
        self._vectors.isolate()
        self._seed_step(0)
        return self._optimizers[request.field].schedule(request.steps)

    def evaluate(self, request: wire.Evaluate) -> wire.BatchScores:
        if isinstance(self._splits[request.split], StreamSplit):
            raise TaskError(UNINDEXED_STREAM)
        self._vectors.read(request.model)
        batch, count = self._evaluation_batch(request.split, self._settings.seed, request.samples)
        return self._evaluation_scores(batch).report(count)

    def evaluate_step(self, request: wire.EvaluateStep) -> wire.StepReport:
        """Scores a node's training batches in evaluation mode, without a gradient."""
        result = StepResult()
        for description in request.step.batches:
            self._vectors.read(request.model)
            batch, count = self._training_batch(description)
            result.scores.append((self._evaluation_scores(batch), count))
        return result.report()

    def whole_set_metrics(self, request: wire.WholeSetMetrics) -> wire.MetricValues:
        self._vectors.read(request.model)
        metrics = self._whole_set.compute(
            self._evaluation_batch(request.split, self._settings.seed, samples)[0]
            for samples in request.batches
        )
        self._guard.check(is_evaluation=True)
        return wire.MetricValues(metrics)

    def try_evaluation(self, request: wire.TryEvaluation) -> wire.EvaluationFindings:
        """Evaluates a few samples before training, to check the task's metrics."""
        source = self._splits[request.split]
        if isinstance(source, (StreamSplit, PrivateSplit)):  # these are never evaluated
            return wire.EvaluationFindings({}, [], request.batch_size)
        self._vectors.read(request.model)
        read = functools.partial(self._evaluation_batch, request.split)
        dry_run = EvaluationDryRun(
            self._objective, self._whole_set, read, source.size, request.batch_size
        )
        with catch_warnings():
            simplefilter("ignore")  # such as that a class has no samples
            result = wire.EvaluationFindings(
                dry_run.directions(), dry_run.warnings(), request.batch_size
            )
            # The choice depends on the samples, so it would disclose private ones.
            if request.may_enlarge and not result.warnings and self._privacy_level() == "none":
                result.batch_size = dry_run.largest_batch_size()
            result.warnings += dry_run.unsaved_state_warnings(self._inventory.unsaved_state())
        self._guard.check(is_evaluation=True)
        return result

    def state_dict(self, request: wire.StateDict) -> wire.Checkpoint:
        if self._privacy_level() != "none":
            self._guard.check()  # a step that has raised an exception was not checked
        self._vectors.read(request.model)
        metadata, tensors = checkpoint.split_state_dict(
            plain_state_dict(self._model), self._extra_state
        )
        metadata |= self._frozen.describe(tensors)
        if not self._settings.saves_frozen:
            metadata, tensors = self._frozen.omit(metadata, tensors)
        # The runtime already has the weights, so send only the offset of a tensor within them.
        result = wire.Checkpoint(metadata, [])
        has_changed = self._vectors.has_new_weights()  # in a hook of the model
        for name, tensor in tensors.items():
            start = None if has_changed else self._vectors.start_of(tensor)
            value = tensor if start is None else None
            result.tensors.append(wire.SavedTensor(name, list(tensor.shape), value, start or 0))
        return result

    def load_state_dict(self, request: wire.LoadStateDict) -> None:
        checkpoint.check_constants(self._inventory.constants, request.tensors, request.origin)
        self._vectors.edit(request.model)
        entries = checkpoint.join_state_dict(request.metadata, request.tensors)
        saved = checkpoint.SavedModel(request.metadata, entries, request.origin)
        try:
            saved.load(self._model)
            saved.check_omitted(self._frozen.names)
        finally:
            self._reset_guard()
        self._vectors.store()

    def _steps_in_place(self, states: Sequence[wire.OptimizerInput]) -> bool:
        """Whether these optimizers can update the runtime's vectors without loading the model."""
        return (
            isinstance(self._vectors, DeviceVectors)
            and self._vectors.can_step_in_place
            and all(
                state.parameters is None and self._optimizers[state.field].is_elementwise
                for state in states
            )
        )

    def _step_optimizer(self, optimizer: SharedOptimizer, request: wire.OptimizerStep) -> None:
        stepped = [name for name, skip in zip(optimizer.names, request.skipped) if not skip]
        optimizer.step({**self._vectors.load_gradients(request.gradient, stepped)}, request.rates)

    def _has_guessed_wrong(self) -> bool:
        return isinstance(self._vectors, DeviceVectors) and self._vectors.guess.was_wrong()

    def _start_session(self, start: wire.SessionStart, is_for_steps: bool = False) -> Session:
        self._vectors.edit(start.model, is_for_steps)
        optimizers = self._optimizer_pool.load_state(*start.optimizer_states)
        return Session(self._trainer, optimizers, start)

    def _custom_step(self, request: wire.Gradient) -> StepResult:
        step, rates = request.step, request.step.rates
        if request.optimizer_state is None or rates is None:  # a dry run
            create = self._optimizers["optimizer"].create
            return self._trainer.custom_step(step, lambda: contextlib.nullcontext(create()))
        (shared_optimizer,) = self._optimizer_pool.load_state(request.optimizer_state)
        return self._trainer.custom_step(step, lambda: shared_optimizer.scheduled(rates))

    def _evaluation_batch(self, split: str, seed: int, samples: Sequence[int]) -> tuple[Any, float]:
        # A sample may stand for random data, such as an episode, which the sets must not share.
        first = (split, samples[0]) if split == "validation" else samples[0]
        return self._batch(digest(seed, first), split, samples)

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
        self._guard.check(is_evaluation=True)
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

    def _make_vectors(self) -> SharedVectors:
        inventory, device = self._inventory, self._objective.device
        is_double = any(slot.value.dtype == torch.float64 for slot in inventory.parameters)
        dtype = getattr(torch, "float64" if is_double else self._settings.dtype)
        if device.type == "cpu":
            return SharedVectors(self._heap, inventory, dtype)
        return DeviceVectors(self._heap, inventory, dtype, device)

    def _make_shared_optimizer(self, field: str) -> SharedOptimizer:
        untrained = self._inventory.state + self._inventory.constants
        return SharedOptimizer(self._optimizers[field], self._vectors, untrained, self._seed_step)

    def _ask_runtime(self, update: wire.UpdateNeeded) -> None:
        assert self._channel is not None
        self._channel.send(update)
        self._channel.receive(Done)

    def _load_task(self, checks_splits: bool) -> Task:
        def load() -> Task:
            task, self._source_code = load_task(self._settings)
            return task

        def build() -> Task:
            seed_generators(self._settings.seed)
            return load()

        task, self._has_unchecked_split = (
            build_with_fixed_splits(load, self._settings) if checks_splits else (build(), False)
        )
        if not is_prepared_by_opacus(task.model):
            return task
        # The runtime does DP-SGD itself. Build the task again to capture its settings for Opacus.
        task, self._privacy = unwrap_opacus(build)
        if self._privacy is None and self._settings.privacy_level == "none":
            raise TaskError(
                "Task.model is prepared for Opacus, but not with one noise multiplier and "
                "clipping norm, so training would NOT be differentially private; set [privacy]"
            )
        return task

    def _privacy_level(self) -> str:
        """Returns the scenario's level, or "sample" if it has none but the task uses Opacus."""
        level = self._settings.privacy_level
        return "sample" if level == "none" and self._privacy is not None else level

    def _reset_guard(self) -> None:
        own = self._inventory
        unwatched = own.caches | {slot.path for slot in own.state}
        guard = SharingGuard(
            self._task, self._model, own.constants, own.attributes, unwatched, own.outputs
        )
        is_private = self._privacy_level() != "none"
        self._guard = PrivacyGuard(guard, self._model, own.constants) if is_private else guard

    def _check_overlap(self) -> None:
        if self._privacy_level() == "none":
            return
        train = self._splits["train"]
        test = [
            part for split in self._splits.values() if split is not train for part in split.parts
        ]
        check = OverlapCheck(self._privacy_level() == "sample", self._generators.seed, test)
        if isinstance(train, PrivateSplit):
            train.overlap = check
        self._warnings += check.add(dict(enumerate(train.parts)), self._shard_warnings)

    def _clipped_sum(
        self, clipper: PerSampleClipper, batch: wire.TrainingBatch, clip_norm: float
    ) -> torch.Tensor:
        def read(part: Sequence[int]) -> tuple[Any, float]:
            seed = digest(batch.seed, part)
            return self._training_batch(dataclasses.replace(batch, seed=seed, samples=list(part)))

        total = clipper.clipped_sum(read, batch.samples, clip_norm)
        self._guard.check()
        return total

    def _prepare_clipper(self) -> None:
        if is_prepared_by_opacus(self._model):
            raise TaskError(
                "Task.optimizer prepares the model for Opacus; return the plain optimizer, and "
                'set privacy.level = "sample"'
            )
        is_per_sample = self._privacy_level() == "sample"
        # DP-SGD cannot work in the following cases, for which the runtime reports the error.
        if not is_per_sample or self._task.step is not None or self._inventory.state:
            return
        name = "test" if self._settings.node_sizes else "train"
        if isinstance(self._splits[name], StreamSplit) or self._task.batch_sampler is not None:
            return
        if self._uses_float16:
            raise TaskError('DP-SGD has no loss scaling for float16; use "bfloat16" or float32')

        def read(samples: Sequence[int]) -> tuple[Any, float]:
            return self._batch(0, name, list(samples))

        self._clipper = PerSampleClipper(self._objective, self._passes)
        self._clipper.check(read, self._splits[name].size, self._generators.seed)

    def _seed_step(self, seed: int) -> None:
        self._generators.seed(derive_seed(self._settings.seed, seed))

    def _try_optimizer(
        self, optimizer: TaskOptimizer, batch: Callable[[int], Any]
    ) -> wire.OptimizerDescription:
        """Returns the optimizer's description, and leaves the shared vectors unchanged."""
        initial = self._vectors.weights.clone()

        def reset() -> None:
            self._vectors.isolate(initial)
            self._vectors.load()

        def custom_step(optimizers: Any, number: int) -> None:
            self._objective.step_scores(batch(0), optimizers, number)

        self._warnings += optimizer.warnings()
        dry_run = OptimizerDryRun(optimizer, reset, self._seed_step, custom_step)
        try:
            description = dry_run.run(self._settings.splits_optimizer)
            if self._settings.is_federated:
                self._warnings += dry_run.restart_warnings()
        except TaskError:
            raise
        except Exception as error:
            raise TaskError(
                f"in a dry run of Task.{optimizer.field}: {format_error(error)}"
            ) from None
        return description

    def _training_batch(self, drawn: wire.TrainingBatch) -> tuple[Any, float]:
        """Like `_batch`, for a batch that a node has drawn; in a dry run, the node is negative."""
        seed, split, samples, node = drawn.seed, drawn.split, drawn.samples, drawn.node
        if split != "train":
            return self._batch(seed, split, samples)
        if node < 0:
            return self._batch(seed, split, self._loader.dry_run_samples(0) or samples)
        # Each executor builds a private dataset itself, so check that it got the same samples.
        expected = drawn.data_digest
        if expected is not None and expected != self.load_node(wire.LoadNode(node)).digest:
            raise TaskError(
                f"Task.train({node}) gives other samples in each executor; seed its random "
                "generators (the global ones are already seeded), and do not modify its data"
            )
        request = Request(node, tuple(samples), seed)
        batch, self._batch_size = self._loader.read(request, drawn.upcoming, self._generators)
        return self._objective.place(batch, self._batch_size)

    def _batch(self, seed: int, split: str, samples: Sequence[int]) -> tuple[Any, float]:
        """Seeds the generators, and returns a batch and the denominator of its means."""
        if isinstance(source := self._splits[split], PrivateSplit):
            source.prepare(samples, seed)
        self._generators.seed(seed)
        return self._objective.place(self._read(split, samples), len(samples))

    def _read(self, split: str, samples: Sequence[int]) -> Any:
        """Collates a batch, which the task may modify in place."""
        source = self._splits[split]
        batch = read_batch(self._task, source, samples)
        is_stream = isinstance(source, StreamSplit)  # one index stands for a whole dry-run batch
        self._batch_size = len(source.fetch(samples) if is_stream else samples)
        return batch

    def _dry_run_batches(self) -> Callable[[int], Any]:
        """Finds the task's generators, and returns a function that copies dry-run batch 0 or 1."""

        def read(index: int) -> Any:
            name = "test" if "test" in self._splits else "validation"
            if has_whole_samples(self._task, self._splits["train"]):
                name = "train"
            if name not in self._splits:
                return None
            split, size = self._splits[name], self._settings.batch_size
            assert not isinstance(split, PrivateSplit)
            samples = (split.last_batch if index else split.first_batch)(size)
            drawn = self._loader.dry_run_samples(index) if name == "train" else None
            batch, device = self._read(name, drawn or samples), self._objective.device
            return batch if device.type == "cpu" else to_device(batch, device)

        def copy_of(index: int) -> Any:
            batch = cached(index)
            try:
                return copy.deepcopy(batch)
            except Exception:  # it holds an iterator, an open file or an autograd graph
                self._generators.seed(self._settings.seed)
                return read(index)

        cached = functools.cache(read)
        cached(0)  # may create generators
        datasets = [part for split in self._splits.values() for part in split.parts]
        self._generators = Generators([self._task, *datasets], self._objective.device)
        return copy_of

    def _prepare_model(self, batch: Callable[[int], Any]) -> None:
        """Materializes lazy modules, loads the initial weights and takes the inventory."""
        settings = self._settings
        # Lazy modules create their parameters in their first forward pass, which all that follows
        # needs.
        if _lazy_names(self._model) and batch(0) is not None:
            self._objective.evaluation_scores(batch(0))
        if names := _lazy_names(self._model):
            raise TaskError(
                f"'{names[0]}' is lazy and unused in eval mode; initialize it in the task"
            )
        if path := settings.init_from:
            saved = checkpoint.SavedModel(*checkpoint.read_state_dict(path), path)
            self._warnings += saved.load_initial(self._model)
        # The optimizers come before the inventory, whose dry runs need one to call ``Task.step``.
        for field in OPTIMIZER_FIELDS:
            if getattr(self._task, field) is not None:
                self._optimizers[field] = TaskOptimizer(self._task, field, self._model)
        extra_state = checkpoint.extra_state(plain_state_dict(self._model))
        self._inventory = take_inventory(
            self._objective,
            lambda i: self._dry_run_pass(batch(i)),
            self._privacy_level() != "none",
            has_fixed_attributes(self._settings),
        )
        self._frozen = checkpoint.FrozenTensors(self._model, self._inventory.constants)
        if path:
            saved.check_omitted(self._frozen.names)
        if self._task.step is not None:
            loss_scaling.refuse_grad_scaler()
        if self._uses_float16 and self._task.step is not None:
            self._warnings.append(loss_scaling.UNSCALED_STEP)
        dtypes = {slot.value.dtype for slot in self._inventory.parameters}
        if self._task.step is not None and torch.bfloat16 in dtypes:
            self._warnings.append(
                "Task.step updates bfloat16 parameters without master weights, so small updates "
                "round to zero; keep them in float32, and use torch.autocast in the step"
            )
        # Extra state that the dry run could not restore belongs to the executor, not to a node.
        restored = checkpoint.extra_state(plain_state_dict(self._model))
        self._extra_state = {
            name for name, value in extra_state.items() if restored.get(name) == value
        }
        self._warnings += checkpoint.checkpoint_warnings(self._model, self._extra_state)

    def _dry_run_pass(self, batch: Any) -> torch.Tensor:
        """Returns the loss of one training pass, and inspects its autograd graph."""
        self._generators.seed(self._settings.seed)
        if batch is None:  # the task has no sample that its loss accepts
            loss = torch.zeros(())
        elif self._task.step is None:
            loss = self._objective.training_scores(batch).loss
        else:
            self._model.zero_grad(set_to_none=True)
            with self._optimizers["optimizer"].create().hooked() as optimizers:
                loss = self._objective.step_scores(batch, optimizers).loss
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
            return loss.detach().clone()  # a CUDA graph would overwrite it

    def _description(self, optimizers: dict[str, wire.OptimizerDescription]) -> wire.Description:
        assert self._uses is not None  # set by the first dry run
        splits, parameters = self._describe_splits(), self._inventory.parameters
        return wire.Description(
            dtype=self._vectors.dtype,
            parameters=[
                wire.Parameter(slot.name, list(slot.shape), role, slot.aliases)
                for slot, role in zip(
                    parameters, parameter_roles(self._model, parameters, self._uses)
                )
            ],
            buffers=self._inventory.describe_buffers(),
            attribute_numel=self._inventory.attributes.numel,
            frozen=self._inventory.describe_frozen(),
            parts=describe_parts(self._task, self._inventory, self._settings.nodes),
            train=splits["train"],
            validation=splits.get("validation"),
            test=splits.get("test"),
            loader=self._loader.describe(),
            has_perplexity=bool(self._task.perplexity),
            has_whole_set_metrics=bool(self._whole_set),
            is_on_device=self._objective.device.type != "cpu",
            has_custom_step=self._task.step is not None,
            clips_per_sample=self._clipper is not None,
            # With privacy, the executor must check the model before it is saved.
            has_plain_state_dict=self._privacy_level() == "none"
            and checkpoint.has_plain_state_dict(self._model),
            privacy=None if self._privacy is None else wire.OpacusSettings(**self._privacy),
            optimizers=optimizers,
            warnings=list(dict.fromkeys(self._warnings)),
        )

    def _describe_splits(self) -> dict[str, wire.SplitDescription]:
        result = {}
        for name, split in self._splits.items():
            content, warnings = split.digest(self._generators.seed)
            split_digest = digest(split.size, split.node_sizes, content)
            result[name] = wire.SplitDescription(split.size, split_digest, split.node_sizes)
            self._warnings += warnings
        train = result["train"]
        data: dict[str, Any] = {"size": train.size, "digest": train.digest}
        if self._task.labels is not None:
            data["train.labels"] = train.labels = class_indices(self._task.labels, train.size)
        if "validation" in result:
            data["validation"] = result["validation"].digest
        # Executors, hosts and resumed runs compare this digest, so it covers the whole task.
        values = [slot.value for slot in self._inventory.parameters + self._inventory.constants]
        train.digest = digest(data, self._source_code, values)
        return result


def _lazy_names(model: torch.nn.Module) -> list[str]:
    tensors = [*model.named_parameters(), *model.named_buffers()]
    return [name for name, tensor in tensors if torch.nn.parameter.is_lazy(tensor)]
