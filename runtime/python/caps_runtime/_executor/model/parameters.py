"""Connects one parameter of a model to its range of a node's flat weight vector.

vectors.py holds one such object per trainable parameter.
"""

from __future__ import annotations

import torch

from ..errors import TaskError
from .kept_views import ViewFinder
from .slots import Slot

#: A GPU's fastest kernels need their operands at a multiple of this many bytes.
_DEVICE_ALIGNMENT = 16


class SharedParameter:
    """A parameter that is a view of the node's weights; also the base class."""

    def __init__(self, slot: Slot, data: torch.Tensor) -> None:
        self._slot = slot
        self.tensor: torch.Tensor = slot.value
        #: What the model computes with, and what `tensor` points at now.
        self._data = self.shown = data
        self._address = data.data_ptr()
        #: The node's exact values. Call `commit` after changing them in place.
        self.value = data

    def point_at(self, weights: torch.Tensor) -> None:
        self.tensor.data = self.value = self._data = self.shown = weights
        self._address = weights.data_ptr()

    def shows_weights(self) -> bool:
        """Whether `shown` is a view of the weight vector."""
        return True

    def other_views(self) -> list[torch.Tensor]:
        """Returns the views that the user's code has taken of memory outside the weight vector."""
        return []

    def load(self) -> None:
        """Copies the node's weights into the parameter. A view needs no copy."""

    def store(self) -> None:
        """The inverse of `load`."""

    def commit(self) -> None:
        """Makes an in-place change of `value` take effect. A view needs nothing for that."""

    def restore(self, earlier: torch.Tensor) -> None:
        """Undoes the model's own changes of `value`, so that `store` has nothing to transfer."""
        self.value.copy_(earlier)
        if self.value is not self._data:
            self.commit()

    def take_assigned(self) -> torch.Tensor | None:
        """Undoes ``parameter.data = new`` in the user's code, and returns ``new``."""
        parameter = self.tensor
        if self._slot.value is not parameter or parameter.shape != self._slot.shape:
            raise TaskError(
                f"the model replaced the parameter '{self._slot.name}'; modify it in place instead"
            )
        if parameter.data_ptr() == self._address:
            return None
        assigned, parameter.data = parameter.data, self.shown
        return assigned

    def begin_update(self, gradient: torch.Tensor | None) -> None:
        if gradient is not None and gradient.stride() != self.value.stride():
            gradient = torch.empty_like(self.value).copy_(gradient)
        self.tensor.grad = gradient

    def end_update(self) -> None:
        self.tensor.grad = None


class CopiedParameter(SharedParameter):
    """A parameter that keeps its own memory, so the node's weights are copied in and out.

    This is needed if its dtype, strides or device differ from the vector's, or if another tensor is
    a view of it. With a lower precision, the node's weights serve as its master weights, as in
    mixed-precision training.
    """

    def __init__(self, slot: Slot, weights: torch.Tensor) -> None:
        super().__init__(slot, slot.value.data)
        self._is_rounded = self._data.dtype != weights.dtype
        self._weights = weights
        self._finder = ViewFinder([self._data, self.tensor])
        #: False if `value` is known to differ from the node's weights.
        self._is_synchronized = False

    def point_at(self, weights: torch.Tensor) -> None:
        self._weights = weights
        self._show(self._data)
        if self._is_rounded:
            self.value = weights.to(self._data.device)

    def shows_weights(self) -> bool:
        return self.shown is self._weights

    def other_views(self) -> list[torch.Tensor]:
        return self._finder.find() if self.shown is self._data else []

    def load(self) -> None:
        if self.value is not self._weights:
            self.value.copy_(self._weights)
        self.commit()
        self._is_synchronized = True

    def store(self) -> None:
        # Writing to read-only weights on the CPU costs page faults, even if nothing changes.
        is_cheap = self._is_synchronized and self.value.is_cpu and self._weights.is_cpu
        if self.value is not self._weights and not (
            is_cheap and torch.equal(self.value, self._weights)
        ):
            self._weights.copy_(self.value)
        self._is_synchronized = True

    def commit(self) -> None:
        self._is_synchronized = False
        if self._is_rounded:
            self._data.copy_(self.value)

    def absorb(self) -> None:
        """Replaces those master weights whose rounded value the user's code has changed."""
        if not self._is_rounded or self.shown is not self._data:
            return
        rounded = self.value.to(self._data.dtype)
        if not (rounded.is_cpu and torch.equal(rounded, self._data)):  # a device would wait
            self.value.copy_(self.value.where(rounded == self._data, self._data.to(self.value)))
            self._is_synchronized = False

    def begin_update(self, gradient: torch.Tensor | None) -> None:
        if self._is_rounded:  # the optimizer must step the master weights
            self.tensor.grad = None
            self._show(self.value)
        super().begin_update(gradient)

    def end_update(self) -> None:
        super().end_update()
        self._show(self._data)
        self.commit()

    def _show(self, data: torch.Tensor) -> None:
        self.tensor.data = self.shown = data
        self._address = data.data_ptr()


class FlatParameter(SharedParameter):
    """A parameter that shows `value`, in any vector, only while an optimizer updates it."""

    def __init__(self, slot: Slot, usual: SharedParameter) -> None:
        super().__init__(slot, usual.shown)
        self._usual = usual

    def begin_update(self, gradient: torch.Tensor | None) -> None:
        self.tensor.data = self.value
        self.tensor.grad = gradient

    def end_update(self) -> None:
        self.tensor.grad = None
        self.tensor.data = self._usual.shown


def share(slot: Slot, weights: torch.Tensor, is_aliased: bool) -> SharedParameter:
    """Moves a parameter's values to `weights`, which has its shape."""
    parameter = slot.value
    weights.copy_(parameter.data)
    formats = [(tensor.device, tensor.dtype, tensor.stride()) for tensor in (parameter, weights)]
    # cuDNN needs the parameters of a recurrent layer in the block that it has arranged for them.
    suits_device = weights.is_cpu or not (
        weights.data_ptr() % _DEVICE_ALIGNMENT or isinstance(slot.module, torch.nn.RNNBase)
    )
    is_view = formats[0] == formats[1] and suits_device and not is_aliased
    result = (SharedParameter if is_view else CopiedParameter)(slot, weights)
    result.point_at(weights)
    result.load()
    return result
