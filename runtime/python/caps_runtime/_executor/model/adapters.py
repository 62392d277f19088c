"""Exchanges weights with PEFT's file ``adapter_model.safetensors``, as for LoRA.

A run can start from such a file. When a run's result is saved as one, this module adds the tensors
that training changed outside the adapter, such as batch statistics, which PEFT omits.
"""

from __future__ import annotations

import json
import math
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import torch

from ..errors import TaskError, format_error, list_names
from ..names import plain_state_dict, with_names_of, with_plain_names

#: Settings that change an adapter's output, but that its saved tensors do not reveal.
_SCALING_SETTINGS = ("lora_alpha", "alpha_pattern", "use_rslora", "alpha")


@dataclass(frozen=True)
class Adapter:
    """The active PEFT adapter of `model`, which is the module `root` or contains it."""

    model: torch.nn.Module
    root: Any
    name: str

    @property
    def config(self) -> Any:
        return self.root.peft_config[self.name]

    def owns(self, key: str) -> bool:
        """Whether a key of the model's state dictionary belongs to the adapter."""
        return self.name in key.split(".")

    def has_peft_keys(self, given: Mapping[str, Any]) -> bool:
        """Whether PEFT has saved `given`, in which case its keys lack the adapter's name."""
        return not any(map(self.owns, given))

    def load(self, given: Mapping[str, Any], path: str) -> list[str]:
        """Loads PEFT's file, which must set all trained parameters. Returns warnings."""
        import peft

        trained = with_plain_names(
            entry for entry in self.model.named_parameters() if entry[1].requires_grad
        )
        for parameter in trained.values():
            parameter.data.fill_(math.nan)  # reveals what PEFT does not load
        try:
            result = peft.set_peft_model_state_dict(
                self.root, with_names_of(self.root, given), self.name
            )
            known = peft.get_peft_model_state_dict(
                self.root, adapter_name=self.name, save_embedding_layers=False
            )
        except Exception as error:
            reason = " ".join(format_error(error).split())
            raise TaskError(f"{path} does not match the model's adapter: {reason}") from None
        problems = []
        if missing := [name for name, tensor in trained.items() if tensor.isnan().any()]:
            problems.append(f"it has no values for {list_names(missing)}")
        if unknown := [key for key in result.unexpected_keys if key not in known]:
            problems.append(f"it has the unexpected tensors {list_names(unknown)}")
        if problems:
            raise TaskError(f"{path} does not match the model's adapter: {'; '.join(problems)}")
        return self._compare_config(Path(path).with_name("adapter_config.json"))

    def complete(self, folder: Path, names: list[str]) -> list[str]:
        """Adds tensors of the base model to the adapter saved in `folder`. Returns warnings."""
        import peft
        from safetensors.torch import load, save_file

        file = folder / ("" if self.name == "default" else self.name) / "adapter_model.safetensors"
        if not (isinstance(self.model, peft.PeftModel) and file.is_file()):
            return [
                f"{folder} may lack {list_names(names)}, which training changes outside the "
                "adapter; use Run.state_dict to reproduce the run's scores"
            ]
        state_dict = plain_state_dict(self.model)
        added = {name: state_dict[name].cpu().contiguous().clone() for name in names}
        save_file(added | load(file.read_bytes()), file, {"format": "pt"})
        return []

    def _compare_config(self, file: Path) -> list[str]:
        try:
            saved = dict(json.loads(file.read_text())) if file.is_file() else {}
        except (OSError, ValueError, TypeError) as error:
            return [f"cannot compare the task's adapter with {file}: {error}"]
        return [
            f"{file} has another {key} than the task's adapter, whose value {own!r} applies"
            for key in _SCALING_SETTINGS
            if (own := getattr(self.config, key, None)) is not None and saved.get(key, own) != own
        ]


def find_adapter(model: torch.nn.Module) -> Adapter | None:
    """Returns the adapter of the outermost PEFT model, without importing PEFT."""
    for root in model.modules():
        # Wrappers, such as that of torch.compile, forward attributes.
        is_own = "peft_config" in vars(root) or hasattr(type(root), "peft_config")
        if is_own and isinstance(root.peft_config, dict) and (names := list(root.peft_config)):
            active = getattr(root, "active_adapter", names[0])
            return Adapter(model, root, active if active in names else names[0])
    return None
