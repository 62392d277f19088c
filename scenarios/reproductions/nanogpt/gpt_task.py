"""A character-level GPT task with the state dictionary of the built-in `gpt` model."""

from collections import OrderedDict
from pathlib import Path

import caps_runtime as caps
import torch
from torch import nn
from torch.nn import functional as F


class CausalAttention(nn.Module):
    def __init__(self, width, heads):
        super().__init__()
        self.heads = heads
        self.c_attn = nn.Linear(width, 3 * width, bias=False)
        self.c_proj = nn.Linear(width, width, bias=False)

    def forward(self, x):
        # Each has shape [batch, heads, length, width / heads].
        query, key, value = self.c_attn(x).unflatten(2, (3, self.heads, -1)).permute(2, 0, 3, 1, 4)
        logits = query @ key.mT / key.size(-1) ** 0.5
        mask = x.new_full(logits.shape[-2:], -torch.inf).triu(1)
        return self.c_proj(((logits + mask).softmax(-1) @ value).transpose(1, 2).flatten(2))


class Block(nn.Module):
    def __init__(self, width, heads):
        super().__init__()
        self.ln_1 = nn.LayerNorm(width, bias=False)
        self.attn = CausalAttention(width, heads)
        self.ln_2 = nn.LayerNorm(width, bias=False)
        self.mlp = nn.Sequential(
            OrderedDict(
                c_fc=nn.Linear(width, 4 * width, bias=False),
                gelu=nn.GELU(),
                c_proj=nn.Linear(4 * width, width, bias=False),
            )
        )

    def forward(self, x):
        x = x + self.attn(self.ln_1(x))
        return x + self.mlp(self.ln_2(x))


class GPT(nn.Module):
    """Maps token ids [batch, length] to next-token logits [batch, length, vocabulary]."""

    def __init__(self, vocabulary, context_length, layers, heads, width):
        super().__init__()
        self.transformer = body = nn.Module()
        body.wte = nn.Embedding(vocabulary, width)
        body.wpe = nn.Embedding(context_length, width)
        body.h = nn.Sequential(*(Block(width, heads) for _ in range(layers)))
        body.ln_f = nn.LayerNorm(width, bias=False)
        self.lm_head = nn.Linear(width, vocabulary, bias=False)
        self.lm_head.weight = body.wte.weight
        # GPT-2's initialization, which scales down the 2 * layers residual projections.
        for name, parameter in self.named_parameters():
            if parameter.dim() == 2:
                scale = (2 * layers) ** -0.5 if "c_proj" in name else 1
                nn.init.normal_(parameter, std=0.02 * scale)

    def forward(self, tokens):
        body = self.transformer
        x = body.wte(tokens) + body.wpe.weight[: tokens.size(1)]
        return self.lm_head(body.ln_f(body.h(x)))


def next_token_loss(model, windows):
    """Returns the mean cross entropy of each next token in `windows`, [batch, length + 1]."""
    return F.cross_entropy(model(windows[:, :-1]).flatten(0, 1), windows[:, 1:].flatten())


def make_task(path, context_length, **architecture):
    """Trains on the first 90% of the UTF-8 file `path` and tests on the rest."""
    text = Path(path).read_bytes().decode()
    ids = {character: token for token, character in enumerate(sorted(set(text)))}
    tokens = torch.tensor([ids[character] for character in text])
    train, test = (
        split.unfold(0, context_length + 1, context_length)
        for split in tokens.tensor_split([int(0.9 * len(tokens))])
    )
    model = GPT(len(ids), context_length, **architecture)
    return caps.Task(model=model, train=train, test=test, loss=next_token_loss, perplexity=True)
