"""Finds the parameter shapes and FLOPs of a target model, whose costs a run simulates.

The model may be too large for this machine, so it is built on PyTorch's meta device, where tensors
have shapes but no memory.

`describe-target config FILE [LENGTH]` and `describe-target python ENTRY_POINT [LENGTH]` print a
JSON object with the keys of [target]: name, shapes, and for a sequence length, flops_per_token.
The runtime runs this command while it reads a scenario with `target.config` or `target.python`.
"""

from __future__ import annotations

import contextlib
import json
import os
import sys
from pathlib import Path
from typing import Any

import torch

from ._errors import InputError
from ._executor.errors import format_error
from ._executor.user_code.loading import import_source, may_be_entry_point
from ._target_flops import flops_per_token

#: Keys of a config.json that make transformers load further code. They do not affect shapes.
_CODE_KEYS = ("auto_map", "attn_implementation", "experts_implementation", "quantization_config")


def main(arguments: list[str]) -> None:
    key, source, *length = arguments
    # The standard output carries the result, so the model's code must not print there.
    with contextlib.redirect_stdout(sys.stderr):
        model = _from_config(Path(source)) if key == "config" else _from_function(source)
        result: dict[str, Any] = {"name": type(model).__name__, "shapes": _shapes_of(model)}
        if length:
            result["flops_per_token"] = flops_per_token(model, int(length[0]))
    print(json.dumps(result))


def _from_config(file: Path) -> torch.nn.Module:
    """Builds the model of a Hugging Face config.json, without downloads or remote code."""
    try:
        fields = json.loads(file.read_bytes(), object_hook=_config_value)
    except (OSError, ValueError) as error:
        raise InputError(f"cannot read {file} as JSON: {error}") from None
    if not isinstance(fields, dict) or "model_type" not in fields:
        raise InputError(f"{file}: has no model_type; expected a Hugging Face config.json")
    is_untied = fields.get("tie_word_embeddings") is False
    os.environ["HF_HUB_OFFLINE"] = "1"
    try:
        import transformers
    except ImportError:
        raise InputError(
            f"needs transformers; run `{sys.executable} -m pip install transformers`, "
            "set CAPS_PYTHON to another interpreter, or set target.parameters instead"
        ) from None
    try:
        config = transformers.CONFIG_MAPPING[fields["model_type"]].from_dict(fields)
    except (KeyError, TypeError):
        raise InputError(
            f"{file}: transformers {transformers.__version__} does not know the model_type "
            f"{fields['model_type']!r}; upgrade it, or build the model with target.python"
        ) from None
    except Exception as error:
        raise InputError(f"{file}: invalid configuration: {error}") from None
    try:
        with torch.device("meta"):
            model = _build_architecture(transformers, config)
    except Exception as error:
        raise InputError(f"{file}: cannot build the model: {error}") from None
    if is_untied and (head := model.get_output_embeddings()) is not None:
        # Without a checkpoint, transformers ties some models whatever their configuration says.
        head.weight = torch.nn.Parameter(torch.empty_like(head.weight))
    return model


def _config_value(fields: dict[str, Any]) -> dict[str, Any] | float:
    """Returns a JSON object without its `_CODE_KEYS`, or the infinity or NaN that it encodes."""
    if isinstance(text := fields.get("__float__"), str):
        return float(text)
    return {
        key: value
        for key, value in fields.items()
        if not key.startswith("_") and key not in _CODE_KEYS
    }


def _build_architecture(transformers: Any, config: Any) -> Any:
    """Builds the model class that the configuration names.

    If transformers has no such class, this builds the causal language model of that model type, or
    else its base model.
    """
    for name in config.architectures or []:
        architecture = getattr(transformers, name, None)
        if isinstance(architecture, type) and issubclass(
            architecture, transformers.PreTrainedModel
        ):
            return architecture(config)
    is_language_model = type(config) in transformers.MODEL_FOR_CAUSAL_LM_MAPPING
    builder = transformers.AutoModelForCausalLM if is_language_model else transformers.AutoModel
    return builder.from_config(config, trust_remote_code=False)


def _from_function(entry_point: str) -> torch.nn.Module:
    """Builds the model by calling the user's "file.py:function" or "module:function"."""
    source, _, name = entry_point.rpartition(":")
    if not source or not name:
        raise InputError(f'expected "file.py:function" or "module:function", found "{entry_point}"')
    try:
        function = getattr(import_source(source)[0], name, None)
        if not callable(function):
            raise InputError(f"{source} has no function '{name}'")
        if not may_be_entry_point(function):
            raise InputError(f"{entry_point} is a library function; call it from a file of yours")
        with torch.device("meta"):
            model = function()
    except InputError:
        raise
    except Exception as error:
        raise InputError(format_error(error, "target")) from None
    if not isinstance(model, torch.nn.Module):
        raise InputError(f"{name} returned {type(model).__name__}, expected a torch.nn.Module")
    return model


def _shapes_of(model: torch.nn.Module) -> list[str]:
    """Returns the entries of `target.shapes`, such as "768x3072", one per trainable tensor.

    A tied tensor appears once. A last entry, "frozen N", counts all frozen elements.
    """
    result, frozen = [], 0
    for name, tensor in model.named_parameters():
        if torch.nn.parameter.is_lazy(tensor):
            raise InputError(f"the parameter {name} has no shape yet; avoid lazy modules")
        if not tensor.requires_grad:
            frozen += tensor.numel()
        elif tensor.numel() > 0:
            owner = model.get_submodule(name.rpartition(".")[0])
            result.append(_role_prefix(owner, tensor) + "x".join(map(str, tensor.shape or [1])))
    if not result:
        raise InputError("the model has no trainable parameters")
    return [*result, f"frozen {frozen}"] if frozen else result


def _role_prefix(owner: torch.nn.Module, tensor: torch.Tensor) -> str:
    """Returns the parameter role to write before a shape, or "" if the shape is enough.

    The role is needed where it changes how a compressor splits the tensor into matrices.
    """
    if tensor.dim() < 2:
        return ""
    if "Norm" in type(owner).__name__:
        return "norm_weight "
    is_convolution = isinstance(owner, torch.nn.modules.conv._ConvNd)
    return "matrix_stack " if tensor.dim() > 2 and not is_convolution else ""
