"""The model, data and loss that a scenario's ``task.python`` returns."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, ClassVar

if TYPE_CHECKING:
    import torch
    from torch.utils.data import Dataset, Subset


@dataclass
class Task:
    """What a run trains. Each worker process builds its own instance.

    Attributes:
        model: Any module. Parameters with ``requires_grad`` are trained. Submodules in eval
            mode stay in it, unless the model itself, or a Hugging Face model that is being
            trained, is in eval mode.
        train: A map-style dataset or a list, which ``[partition]`` divides among the nodes,
            or a function from a node id to that node's dataset. The nodes take the samples of an
            ``IterableDataset`` in turn; it needs ``__len__`` or ``training.steps``.
        test: Like ``train``. A personal model is evaluated on its node's set, and any other on
            the concatenation of all. A stream is read into memory.
        loss: ``loss(model, batch)`` returns the mean loss as a scalar tensor, or a pair of it
            and a dictionary of metrics. By default, a batch is ``(input, target)``, the loss
            is the cross entropy of ``model(input)``, and accuracy is reported.
        metrics: Further metrics of an evaluation. Over the whole set: a torchmetrics object,
            or a dictionary of such objects and of functions ``f(targets, predictions)``, which
            receive NumPy arrays. Or ``metrics(model, batch)`` returns batch means by name.
            ``"accuracy"`` is a fraction. The attribute ``higher_is_better`` of an object or
            function over the whole set declares its direction.
        predict: ``predict(model, batch)`` returns the pair of predictions and targets for
            metrics over the whole set. By default, the predictions are the model's outputs
            for a batch ``(input, target)``, or the logits of a Hugging Face classifier.
        collate: Turns a list of samples into a batch; ``default_collate`` by default.
        labels: The class of each training sample, for label-based partitions.
        count: ``count(batch)`` returns the denominator of the means, such as the number of
            unmasked tokens or a sum of class weights, which weights the batch in metrics and
            gradient accumulation. By default, it is the number of samples, or of labels other
            than -100 with the default loss.
        perplexity: Whether to report ``exp(loss)``.
        device: Where the model and batches are moved; by default, where the model is.
            With ``"cuda"``, each worker takes the next visible GPU.
        state: Names of buffers, frozen parameters or numeric attributes that each node needs
            its own copy of. Those that change in the first steps are found automatically.
        optimizer: ``optimizer(model)`` creates a ``torch.optim.Optimizer``, or a tuple or
            dictionary of them, which replaces ``[optimizer]``. Each node has its own state.
        scheduler: ``scheduler(optimizer, steps)`` creates a scheduler, or several, for the result
            of `optimizer` and a run of `steps` scheduler steps. It replaces ``[lr_schedule]``.
        scheduler_interval: Whether `scheduler` steps after each "step" or "epoch". In a federated
            run, it steps after each round. ``training.duration`` needs "percent": both schedulers
            then step after each percent of that time, and `steps` is 100.
        outer_optimizer: Like `optimizer`, in place of the protocol's outer or server optimizer.
        outer_scheduler: Like `scheduler`; it steps after each outer step.
        step: ``step(model, batch, optimizer)`` is a whole training step, with backward passes and
            optimizer steps. It returns what `loss` does, which then serves only for evaluation.
            Gradients stay between calls. A parameter named ``step`` gets the node's step, from 0.
        sampler: ``sampler(dataset)`` returns a node's sampler, which replaces shuffling.
            ``dataset`` is a ``Subset`` with the node's samples. The sampler is iterated once per
            epoch, after ``set_epoch`` if it has that method.
        batch_sampler: Like ``sampler``, but the result yields a list of indices for each batch.
        prefetch: The number of processes per worker that read training batches ahead, like a
            DataLoader's ``num_workers``. It does not change the results.
    """

    #: Incremented whenever older programs would misinterpret a task.
    protocol_version: ClassVar[int] = 2

    model: torch.nn.Module
    train: Dataset | Sequence[Any] | Callable[[int], Dataset]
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
