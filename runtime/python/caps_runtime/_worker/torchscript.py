"""``model.name = "torchscript"``: a saved module on batches of a built-in dataset."""

from __future__ import annotations

import math
import re
import warnings
from typing import Any

import torch
from torch.nn import functional

from ..task import Task
from .errors import TaskError
from .objective import Objective, Scores, describe_value
from .slots import Slot, buffer_slots, parameter_slots


class ScriptObjective(Objective):
    """The losses of models/nets/loss.hpp for a TorchScript module.

    `initialization` is empty to keep the saved parameters. `classes` and `vocabulary` are both
    0 for regression.
    """

    def __init__(
        self,
        autocast: str,
        dtype: str,
        *,
        file: str,
        initialization: str,
        classes: int,
        vocabulary: int,
        loss: str,
        label_smoothing: float,
    ) -> None:
        super().__init__(Task(_load(file).to(getattr(torch, dtype)), train=()), autocast)
        self._file, self._classes = file, classes or vocabulary
        self._is_text = vocabulary > 0
        self._loss, self._label_smoothing = loss, label_smoothing
        if not self._classes and (loss not in ("default", "mse") or label_smoothing):
            raise TaskError('training.loss: cross entropy requires class labels; use "mse"')
        if initialization:
            for slot in parameter_slots(self.model) + buffer_slots(self.model):
                if slot.value.requires_grad or (not slot.is_parameter and slot.module.training):
                    _reinitialize(slot, initialization)

    def warnings(self) -> list[str]:
        graph = str(self.model.inlined_graph)
        if 'name="training"' in graph or not re.search(r"aten::(batch_norm|\w*dropout)", graph):
            return super().warnings()
        return [
            f"{self._file}: dropout and batch normalization act the same in training and "
            "evaluation; if the model was traced, use torch.jit.script or a Python task"
        ]

    def outputs(self, batch: Any) -> torch.Tensor:
        """Returns logits [n, classes] or [n, tokens, vocabulary], or [n] for regression."""
        output, target = self.model(batch[0]), batch[1]
        expected = [*target.shape, self._classes] if self._classes else [*target.shape]
        shape = [*output.shape] if torch.is_tensor(output) else None
        if shape == expected:
            return output
        if shape in ([len(target)], [len(target), 1]) and self._classes in (0, 2):
            output = output.reshape(-1)
            # Cross entropy against a logit of zero is binary cross entropy.
            return torch.stack([torch.zeros_like(output), output], 1) if self._classes else output
        raise TaskError(
            f"{self._file}: forward returned {describe_value(output)}, expected shape {expected}"
        )

    def _scores(self, batch: Any, top: int) -> Scores:
        output, target = self.outputs(batch), batch[1]
        if not self._classes:
            return Scores(functional.mse_loss(output, target))
        logits, target = output.flatten(0, -2), target.flatten()
        loss = self._class_loss(logits, target)
        best = logits.argmax(1, True) if top == 1 else logits.topk(min(top, self._classes))[1]
        correct = int((best == target[:, None]).sum())
        if self._is_text:
            return Scores(loss, {"accuracy": correct / len(target)})
        return Scores(loss, correct=correct)

    def _class_loss(self, logits: torch.Tensor, target: torch.Tensor) -> torch.Tensor:
        if self._loss in ("default", "cross_entropy"):
            return functional.cross_entropy(logits, target, label_smoothing=self._label_smoothing)
        one_hot = functional.one_hot(target, self._classes).to(logits)
        if self._loss == "mse":
            return functional.mse_loss(logits, one_hot)
        return functional.binary_cross_entropy_with_logits(logits, one_hot)


def _load(file: str) -> torch.nn.Module:
    try:
        from torch.jit._serialization import load  # no longer public in recent versions

        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # TorchScript is deprecated
            return load(file, map_location="cpu")
    except ImportError:
        raise TaskError(
            f"PyTorch {torch.__version__} does not support TorchScript; use task.python"
        ) from None
    except RuntimeError as error:
        raise TaskError(
            f"{file}: PyTorch {torch.__version__} cannot load it, expected a module saved by "
            f"torch.jit.save: {str(error).strip()}"
        ) from None


def _reinitialize(slot: Slot, scheme: str) -> None:
    """Imitates ``reset_parameters``, which saved modules lack, for the standard layers."""
    layer, value = slot.layer_type(), slot.tensor()
    siblings = dict(slot.module.named_parameters(recurse=False))
    if re.fullmatch(r"(Batch|Instance|Layer|Group|RMS)Norm(\dd)?", layer):
        value.fill_(slot.key in ("weight", "running_var"))
    elif layer in ("Embedding", "EmbeddingBag"):
        value.copy_(torch.randn_like(value) * value.any(1, keepdim=True))  # keeps the padding row
    elif re.fullmatch(r"(RNN|LSTM|GRU)(Cell)?", layer):
        hidden = next(x for name, x in siblings.items() if name.startswith("weight_hh")).size(1)
        value.uniform_(-(hidden**-0.5), hidden**-0.5)
    elif slot.is_parameter and slot.key.endswith(("weight", "bias")):
        weight = siblings.get(slot.key.replace("bias", "weight"))
        if weight is None or weight.dim() < 2:
            return
        fan_in = weight[0].numel()
        if scheme != "he":
            value.uniform_(-(fan_in**-0.5), fan_in**-0.5)
        elif slot.key.endswith("bias"):
            value.zero_()
        else:
            value.normal_(0, math.sqrt(2 / fan_in))
