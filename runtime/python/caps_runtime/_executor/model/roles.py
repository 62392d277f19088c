"""Classifies each parameter by its role, such as matrix, embedding, bias or output layer.

The runtime needs the roles to treat kinds of tensors differently, as in parameter groups and
compressors. `parameter_role` in models/tensor/parameter_layout.hpp lists them.

The owning module decides if it is a standard layer. The autograd graph of a dry run shows how
other modules use their parameters, and which layers compute the output.
"""

from __future__ import annotations

import collections
import re
from typing import Any

import torch

from ..names import with_plain_names
from .slots import Slot

#: The role that an operation suggests for a parameter, by the name of its autograd node.
_OPERATIONS = {
    "matrix": r"[mM]mBackward|Matmul|Linear|Trilinear|Rnn|Lstm",
    "convolution": r"Conv",
    "embedding": r"Embedding|^(Add|Sub)Backward",
}
_PRODUCTS = ("matrix", "convolution")
_LOOKUP = r"^(Index|IndexSelect|Gather)Backward"
_COMBINATION = r"^(Add|Sub|Cat)Backward"


def autograd_nodes(loss: torch.Tensor) -> list[Any]:
    """Lists the nodes of the graph of `loss`, each after its inputs."""
    result, seen, pending = [], set(), [(loss.grad_fn, False)]
    while pending:
        node, has_inputs = pending.pop()
        if has_inputs:
            result.append(node)
        elif node is not None and node not in seen:
            seen.add(node)
            pending += [(node, True), *((operand, False) for operand, _ in node.next_functions)]
    return result


def _second_operands(nodes: list[Any]) -> set[Any]:
    """Returns the autograd nodes that feed the second operand of a product, as W does in x @ W."""
    result = set()
    for node in reversed(nodes):
        if _suggested_role(node) in _PRODUCTS:
            result.update(_operands(node)[1:2])
        elif node in result:
            result.update(_operands(node))
    return result


def _operands(node: Any) -> list[Any]:
    has_bias = re.search(r"^(Addmm|Baddbmm)", node.name())
    return [operand for operand, _ in node.next_functions[1 if has_bias else 0 :]]


def _suggested_role(node: Any) -> str:
    return next(
        (role for role, pattern in _OPERATIONS.items() if re.search(pattern, node.name())), "other"
    )


class ParameterUses:
    """How a forward pass used the parameters of two or more dimensions.

    Attributes:
        roles: For each parameter, the roles that the operations on it suggest.
        outputs: The weights that no other layer, trainable or frozen, follows.
        last: The weights of the trainable layers that the fewest layers follow.
        hides_output: Whether the last layers are within one opaque operation, as with
            ``torch.compile`` and reentrant checkpoints.
    """

    def __init__(self, nodes: list[Any]) -> None:
        self.roles: dict[torch.Tensor, set[str]] = collections.defaultdict(set)
        #: For each node that computes a weight, such as a transpose, the parameters that it is made
        #: of. All other nodes compute activations.
        self._weights: dict[Any, set[torch.Tensor]] = {None: set()}
        #: For each such node, the parameters that were added to or concatenated with something. The
        #: result may be a weight, as in a straight-through estimator, or an input, as with learned
        #: position embeddings.
        self._combined: dict[Any, set[torch.Tensor]] = collections.defaultdict(set)
        #: The parameters that each layer multiplies with.
        self._factors: dict[Any, set[torch.Tensor]] = {}
        # Walk from the inputs to the loss to find the layers, and then back to find the last ones.
        second_operands = _second_operands(nodes)
        layers = {node: self._visit(node, node in second_operands) for node in nodes}
        following: dict[Any, int] = collections.Counter()  # layers on the longest path to the loss
        for node in reversed(nodes):
            for operand, _ in node.next_functions:
                following[operand] = max(following[operand], following[node] + layers[node])
        self.outputs = {
            node.variable for node in nodes if hasattr(node, "variable") and following[node] == 1
        }
        self.hides_output = any(layers[node] > 1 and following[node] == 0 for node in nodes)
        fewest = min((following[node] for node in self._factors), default=0)
        self.last = {
            weight
            for node, weights in self._factors.items()
            if following[node] == fewest
            for weight in weights
        }
        del self._weights, self._combined, self._factors  # frees the graph

    def _visit(self, node: Any, is_second_operand: bool) -> int:
        """Records how an autograd node uses parameters, and returns how many layers it counts as.

        That is 1 for a product with a weight, an estimate for an opaque operation such as a
        checkpoint, and otherwise 0.
        """
        if hasattr(node, "variable"):
            self._weights[node] = {node.variable} if node.variable.dim() > 1 else set()
            return 0
        name, inputs = node.name(), _operands(node)
        weights = set().union(*(self._weights.get(operand, ()) for operand in inputs))
        is_custom = isinstance(node, torch.autograd.function.BackwardCFunction)
        # The graph does not show what is within these operations, so estimate their layers.
        if "Checkpoint" in name:
            return 2
        if (is_custom and len(inputs) > 1) or "DifferentiableGraph" in name:
            return len(weights)
        role = _suggested_role(node)
        if re.search(_LOOKUP, name) and any(weight.dim() == 2 for weight in weights):
            role = "embedding"
        combines = re.search(_COMBINATION, name)
        is_product = role in _PRODUCTS
        # The second operand of a product is taken for the weight.
        others = [operand for i, operand in enumerate(inputs) if not (is_product and i == 1)]
        combined = set().union(*(self._combined[operand] for operand in others))
        # An operation on weights alone, such as a transpose, gives another weight.
        if (role == "other" or combines) and all(operand in self._weights for operand in inputs):
            self._weights[node] = weights
            self._combined[node] = weights if combines else combined
            return 0
        # Any other operation uses its weights. A sum of parameters that serves as the input of a
        # layer is an embedding, as with learned positions.
        for weight in weights:
            self.roles[weight].add("embedding" if weight in combined else role)
        if (
            is_product
            and is_second_operand
            and not combined
            and all(map(self._weights.get, inputs))
        ):
            self._weights[node] = weights  # a factorized weight, as in x @ (W + B @ A)
            return 0
        if is_product and weights - combined:
            self._factors[node] = weights - combined
        # A product of two activations, as in attention or a contrastive loss, is not a layer.
        return is_product and any(operand in self._weights for operand in inputs)


def parameter_roles(model: torch.nn.Module, slots: list[Slot], uses: ParameterUses) -> list[str]:
    """Returns the role of each slot. A table that the output layer shares is an embedding."""
    modules = with_plain_names(model.named_modules())
    result, has_output = [], False
    for slot in slots:
        roles = [_role(slot, *_owner(name, modules), uses) for name in (slot.name, *slot.aliases)]
        # A tensor that is both an embedding and a matrix is tied to the output layer.
        has_output |= {"embedding", "matrix"} <= set(roles)
        if "embedding" in roles:
            result.append("embedding")
        elif roles[0] in ("matrix", "matrix_stack", "convolution") and slot.value in uses.outputs:
            result.append("output")
        else:
            result.append(roles[0])
    if has_output or "output" in result:
        return result
    # The graph has shown no output layer, so fall back on weaker evidence.
    layers = [i for i, role in enumerate(result) if role in ("matrix", "convolution")]
    if uses.hides_output:
        outputs = layers[-1:]  # the graph cannot tell, so take the last in definition order
    elif all(tensor.requires_grad or tensor.dim() < 2 for tensor in model.parameters()):
        # No frozen head follows, only products with data, such as an adjacency matrix.
        outputs = [i for i in layers if slots[i].value in uses.last]
    else:
        outputs = []
    return ["output" if i in outputs else role for i, role in enumerate(result)]


def _owner(name: str, modules: dict[str, torch.nn.Module]) -> tuple[str, str]:
    """Returns the class names of the module that owns a parameter, and its attribute name."""
    # Map "parametrizations.weight.original", and the "weight.0" of a ParameterList, to "weight".
    name = re.sub(r"parametrizations\.(\w+)\.original\d*$|(\w+)\.\d+$", r"\1\2", name)
    path, _, key = name.rpartition(".")
    module = modules[path]
    classes = [base.__name__ for base in type(module).__mro__]
    return " ".join([getattr(module, "original_name", ""), *classes]), key


def _role(slot: Slot, classes: str, key: str, uses: ParameterUses) -> str:
    used_as = uses.roles[slot.value]
    is_multiplied = bool(used_as & {"matrix", "convolution"})
    # The weight of a standard layer has the role of that layer, however the dry run used it.
    if "weight" in key and len(slot.shape) > 1:
        if re.search(r"\bEmbedding(Bag)?\b", classes):
            return "embedding"
        if re.search(r"\bConv(Transpose)?\dd\b", classes):
            return "convolution"
        is_multiplied |= bool(re.search(r"\b(Linear|Bilinear|RNN\w*|LSTM\w*|GRU\w*)\b", classes))
    # Names are weak evidence, so they count only for a parameter that is in no product.
    if not is_multiplied:
        if "Norm" in classes:
            return "norm_bias" if re.search("bias|beta|shift", key) else "norm_weight"
        if "bias" in key:
            return "bias"
        if sum(extent > 1 for extent in slot.shape) < 2 or used_as == {"other"}:
            return "other"
        if "embedding" in used_as:
            return "embedding"
    if "convolution" in used_as or ("Conv" in classes and not used_as and len(slot.shape) > 2):
        return "convolution"
    return "matrix" if len(slot.shape) == 2 else "matrix_stack"
