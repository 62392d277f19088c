r"""A small Llama of Hugging Face in stages, with tied embeddings and LoRA, for pipeline.toml.

    caps_runtime --scenario scenarios/examples/parts/pipeline.toml \
        --set task.python=scenarios/examples/parts/language_model.py:task \
        --set task.autocast=bfloat16

It needs transformers and peft. For a pretrained model, load it in `language_model`.
"""

import torch
from peft import LoraConfig, inject_adapter_in_model
from torch import nn
from torch.nn.functional import cross_entropy
from torch.utils.data import TensorDataset
from transformers import LlamaConfig, LlamaForCausalLM

import caps_runtime as caps

VOCABULARY, LENGTH = 32, 16


def language_model(layers: int, dtype: torch.dtype) -> LlamaForCausalLM:
    """Only the adapters and the embedding, which is also the output layer, are trained."""
    config = LlamaConfig(
        vocab_size=VOCABULARY,
        hidden_size=32,
        intermediate_size=64,
        num_hidden_layers=layers,
        num_attention_heads=2,
        tie_word_embeddings=True,
        attn_implementation="sdpa",  # which is causal without a mask
    )
    model = LlamaForCausalLM(config).to(dtype)
    inject_adapter_in_model(LoraConfig(r=4, target_modules=["q_proj", "v_proj"]), model)
    model.get_input_embeddings().requires_grad_(True)
    return model


class Layer(nn.Module):
    """A decoder layer that needs only the hidden states, for sequences without padding."""

    def __init__(self, layer: nn.Module, rotary: nn.Module) -> None:
        super().__init__()
        self.layer, self.rotary = layer, rotary

    def forward(self, hidden: torch.Tensor) -> torch.Tensor:
        positions = torch.arange(hidden.shape[1], device=hidden.device)[None]
        return self.layer(hidden, position_embeddings=self.rotary(hidden, positions))


def in_stages(model: LlamaForCausalLM) -> nn.Sequential:
    """Each stage has one layer. The first also has the embedding, and the last the output layer."""
    body = model.model
    stages = [nn.Sequential(Layer(layer, body.rotary_emb)) for layer in body.layers]
    stages[0].insert(0, body.embed_tokens)
    stages[-1].extend([body.norm, model.lm_head])
    return nn.Sequential(*stages)


def sequences(count: int, seed: int) -> TensorDataset:
    """Each sequence counts up in steps of 1 to 3. Its labels are the next tokens."""
    generator = torch.Generator().manual_seed(seed)
    start = torch.randint(VOCABULARY, (count, 1), generator=generator)
    stride = torch.randint(1, 4, (count, 1), generator=generator)
    tokens = (start + stride * torch.arange(LENGTH + 1)) % VOCABULARY
    return TensorDataset(tokens[:, :-1].clone(), tokens[:, 1:].clone())


def loss(model: nn.Module, batch: list[torch.Tensor]) -> torch.Tensor:
    return cross_entropy(model(batch[0]).float().flatten(0, 1), batch[1].flatten())


def task(stages: int = 4, dtype: str = "float32") -> caps.Task:
    """`dtype` is that of the parameters."""
    return caps.Task(
        in_stages(language_model(stages, getattr(torch, dtype))),
        train=lambda node: sequences(4096, seed=1) if node == 0 else None,
        test=sequences(256, seed=2),
        loss=loss,
        parts=lambda node: f"{node}",
    )
