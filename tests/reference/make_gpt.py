"""Writes gpt.safetensors with Hugging Face's GPT-2 and torch.optim.Muon.

Requires PyTorch 2.9 or later and transformers. Parameters and gradients are flat
float64 vectors in state dictionary order.
"""

import copy
from pathlib import Path
from unittest import mock

import torch
from safetensors.torch import save_file
from torch.nn.utils import parameters_to_vector
from transformers import GPT2Config, GPT2LMHeadModel
from transformers.pytorch_utils import Conv1D


def make_model():
    """GPT-2 with nanoGPT's exact GELU and nn.Linear, and weights far from zero."""
    model = GPT2LMHeadModel(GPT2Config(
        vocab_size=11, n_positions=5, n_embd=6, n_layer=2, n_head=2,
        activation_function="gelu", bos_token_id=0, eos_token_id=0))
    for name, layer in list(model.named_modules()):
        if isinstance(layer, Conv1D):
            model.set_submodule(name, torch.nn.Linear(*layer.weight.shape))
    for parameter in model.parameters():
        torch.nn.init.normal_(parameter, std=0.7)
    return model.double().eval()


def backward(model, tokens):
    model.zero_grad()
    logits = model(tokens[:, :-1]).logits
    loss = torch.nn.functional.cross_entropy(logits.mT, tokens[:, 1:])
    loss.backward()
    return logits, loss


def train(model, tokens, **options):
    """Takes three Muon steps, halving the learning rates after each."""
    model = copy.deepcopy(model)
    hidden = [parameter for parameter in model.transformer.h.parameters() if parameter.dim() == 2]
    others = [parameter for parameter in model.parameters() if parameter not in set(hidden)]
    optimizers = [torch.optim.Muon(hidden, lr=0.02, **options), torch.optim.AdamW(others)]
    for _ in range(3):
        backward(model, tokens)
        for optimizer in optimizers:
            optimizer.step()
            optimizer.param_groups[0]["lr"] /= 2
    return parameters_to_vector(model.parameters())


def main():
    torch.manual_seed(1)
    model = make_model()
    tokens = torch.randint(11, (8, 6))
    logits, loss = backward(model, tokens)
    tensors = {
        "tokens": tokens,
        "weights": parameters_to_vector(model.parameters()),
        "logits": logits,
        "loss": loss,
        "accuracy": (logits.argmax(-1) == tokens[:, 1:]).double().mean(),
        "gradient": parameters_to_vector(parameter.grad for parameter in model.parameters()),
    }
    with mock.patch("torch.bfloat16", torch.float64):  # orthogonalize without rounding
        tensors["muon"] = train(model, tokens)
        tensors["muon_variant"] = train(
            model, tokens, nesterov=False, momentum=0.8, weight_decay=0.3, ns_steps=3,
            adjust_lr_fn="match_rms_adamw")
    save_file(tensors, Path(__file__).with_name("gpt.safetensors"),
              {"names": ", ".join(model.state_dict())})


if __name__ == "__main__":
    main()
