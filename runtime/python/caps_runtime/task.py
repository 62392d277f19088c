"""`Task`, with which users define a run's model, data and loss in PyTorch.

The function that a scenario's ``task.python`` names returns one, or you pass one to `run`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, ClassVar

if TYPE_CHECKING:
    import torch
    from torch.utils.data import Dataset, Subset


@dataclass
class Task:
    """The model, data and loss that a run trains.

    Most tasks need only `model` and `train`. Each Python executor, a process that computes
    gradients for the nodes, builds its own instance. The guide is
    runtime/docs/tutorials/own_model.md.

    Attributes:
        model: Any module. Parameters with ``requires_grad`` are trained. A submodule that you put
            in eval mode stays in it during training. The exception is eval mode on the whole model,
            or on a Hugging Face model that is being trained, as after ``from_pretrained``.
        train: The training data. A map-style dataset or a list is divided among the nodes by
            ``[partition]``. To divide the data yourself, pass a function from a node id to that
            node's dataset. From an ``IterableDataset``, the nodes take samples in turn. It needs
            ``__len__``, or else the scenario must set ``training.steps``. Under a `Protocol`, the
            function may return None for a node without data, and `train` itself may be None if the
            nodes generate their data.
        test: The test data, in the same forms as `train`. If each node has its own test set, a
            personal model is evaluated on the set of its node, and any other model on all sets
            together. An ``IterableDataset`` is read into memory.
        loss: ``loss(model, batch)`` returns the mean loss as a scalar tensor, or a pair of it
            and a dictionary of metrics. By default, a batch is ``(input, target)``, the loss
            is the cross entropy of ``model(input)``, and accuracy is reported.
        metrics: Further metrics to evaluate, in one of two forms. For metrics over the whole set,
            such as F1, pass a torchmetrics object, or a dictionary of such objects and of functions
            ``f(targets, predictions)`` on NumPy arrays. Their attribute ``higher_is_better`` says
            which direction is better. For metrics that are means over batches, pass a function
            ``metrics(model, batch)`` that returns them by name. Give ``"accuracy"`` as a fraction,
            not in percent.
        predict: ``predict(model, batch)`` returns the pair of predictions and targets for
            metrics over the whole set. By default, the predictions are the model's outputs
            for a batch ``(input, target)``, or the logits of a Hugging Face classifier.
        collate: Turns a list of samples into a batch; ``default_collate`` by default.
        labels: The class of each training sample, for label-based partitions.
        count: ``count(batch)`` returns the number that the batch's mean loss was divided by, such
            as the number of unmasked tokens or a sum of class weights. It is the weight of the
            batch in metrics and in gradient accumulation. The default is the number of samples.
            With the default loss, it is the number of labels other than -100.
        perplexity: Whether to report ``exp(loss)``.
        device: The device to which the model and batches are moved; by default, that of the model.
            With ``"cuda"``, each executor takes the next visible GPU.
        state: Names of buffers, frozen parameters or numeric attributes that each node needs
            its own copy of. Those that change in the first steps are found automatically, and the
            modules' flags and numbers always belong to the node.
        caches: Names or glob patterns of values that change during training, but affect no result,
            such as a cache or a log. A change of any other value that nodes share stops the run.
        optimizer: ``optimizer(model)`` creates a ``torch.optim.Optimizer``, or a tuple or
            dictionary of them, which replaces ``[optimizer]``. Each node has its own state.
        scheduler: ``scheduler(optimizer, steps)`` creates one or more learning-rate schedulers,
            which replace ``[lr_schedule]``. It receives the result of `optimizer`, and the number
            of times that the scheduler will step in the run.
        scheduler_interval: Whether `scheduler` steps after each "step" or "epoch". In a federated
            run, it steps after each round. A run with ``training.duration`` requires "percent":
            `scheduler` and `outer_scheduler` then step after each percent of the duration, and
            `steps` is 100.
        outer_optimizer: Like `optimizer`, in place of the protocol's outer or server optimizer.
        outer_scheduler: Like `scheduler`; it steps after each outer step.
        step: ``step(model, batch, optimizer)`` replaces the whole training step, so it calls
            ``backward`` and steps the optimizers itself. It returns the same as `loss`, and `loss`
            is then used only for evaluation. Gradients are not cleared between calls. If the
            function has a parameter named ``step``, it receives the node's step, from 0.
        sampler: ``sampler(dataset)`` returns a node's sampler, which replaces shuffling.
            ``dataset`` is a ``Subset`` with the node's samples. The sampler is iterated once per
            epoch, after ``set_epoch`` if it has that method.
        batch_sampler: Like ``sampler``, but the result yields a list of indices for each batch.
        prefetch: The number of processes per executor that read training batches ahead, like a
            DataLoader's ``num_workers``. It does not change the results.
        parts: ``parts(node)`` returns the part of the model that a peer of a `Protocol` owns, as
            one or more names of submodules or glob patterns of tensors, or None. Every parameter
            needs an owner. The run scores and saves the joined model, in which each tensor is the
            mean over its owners. The guide is runtime/docs/how_to/parts.md.
        aligned: Whether the k-th batch of every node has the same rows, and the same random
            numbers for their transforms, as in vertical learning. Each node gets all samples of
            `train`. If that is a function, its datasets must be equally long, and may hold
            different columns.
        validation: The data on which studies tune, and on which ``[stopping]`` and
            ``checkpoint.best`` select, in the same forms as `test`. Without it, ``data.validation``
            holds out samples of `train`. That is refused if they are augmented, are a stream, or do
            not exist as whole rows.
    """

    #: Incremented whenever an older runtime would misinterpret a task.
    protocol_version: ClassVar[int] = 3

    model: torch.nn.Module
    train: Dataset | Sequence[Any] | Callable[[int], Dataset | Sequence[Any] | None] | None = None
    test: Dataset | Sequence[Any] | Callable[[int], Dataset] | None = None
    loss: Callable[[Any, Any], torch.Tensor | tuple[torch.Tensor, Mapping[str, Any]]] | None = None
    metrics: Callable[[Any, Any], Mapping[str, Any]] | Mapping[str, Any] | None = None
    collate: Callable[[list[Any]], Any] | None = None
    labels: Sequence[Any] | torch.Tensor | None = None
    count: Callable[[Any], float | torch.Tensor] | None = None
    perplexity: bool = False
    device: torch.device | str | None = None
    state: Sequence[str] = ()
    predict: Callable[[Any, Any], tuple[Any, Any]] | None = None
    optimizer: Callable[[Any], Any] | None = None
    scheduler: Callable[[Any, int], Any] | None = None
    scheduler_interval: str = "step"
    outer_optimizer: Callable[[Any], Any] | None = None
    outer_scheduler: Callable[[Any, int], Any] | None = None
    step: Callable[..., Any] | None = None
    sampler: Callable[[Subset], Iterable[int]] | None = None
    batch_sampler: Callable[[Subset], Iterable[Sequence[int]]] | None = None
    prefetch: int = 0
    caches: Sequence[str] = ()
    parts: Callable[[int], str | Sequence[str] | None] | None = None
    aligned: bool = False
    validation: Dataset | Sequence[Any] | Callable[[int], Dataset] | None = None
