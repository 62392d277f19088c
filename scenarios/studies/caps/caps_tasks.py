"""The models of study.py. Both train on the first 90% of a text file, and test on the rest."""

import re
from pathlib import Path

import torch
from torch import nn
from torch.nn import functional as F

import caps_runtime as caps

PRETRAINED = "distilbert/distilgpt2"
CONTEXT, TEST_WINDOWS = 64, 16
WIDTH, NEGATIVES, TEST_PAIRS = 32, 5, 8192


def split(samples, test_size):
    """Returns the training samples, and up to `test_size` evenly spaced test samples."""
    train, test = samples.tensor_split([int(0.9 * len(samples))])
    return train, test[:: max(1, len(test) // test_size)][:test_size]


def next_token_loss(model, tokens):
    return model(input_ids=tokens, labels=tokens).loss


def fine_tuning(path):
    """Trains all weights of DistilGPT2, without dropout."""
    from transformers import AutoModelForCausalLM, AutoTokenizer

    tokens = AutoTokenizer.from_pretrained(PRETRAINED).encode(Path(path).read_text(), verbose=False)
    train, test = split(torch.tensor(tokens).unfold(0, CONTEXT, CONTEXT), TEST_WINDOWS)
    model = AutoModelForCausalLM.from_pretrained(
        PRETRAINED, attn_pdrop=0.0, embd_pdrop=0.0, resid_pdrop=0.0
    )
    return caps.Task(model=model, train=train, test=test, loss=next_token_loss)


class SkipGram(nn.Module):
    """Maps word ids [batch, 1 + k] to scores [batch, k] of the first word with each other one."""

    def __init__(self, vocabulary):
        super().__init__()
        self.words = nn.Embedding(vocabulary, WIDTH)
        self.contexts = nn.Embedding(vocabulary, WIDTH)
        for table in self.parameters():
            nn.init.normal_(table, std=0.1)

    def forward(self, ids):
        return (self.words(ids[:, :1]) * self.contexts(ids[:, 1:])).sum(-1)


def negative_sampling_loss(model, ids):
    scores = model(ids)
    return (F.softplus(-scores[:, 0]) + F.softplus(scores[:, 1:]).sum(1)).mean()


def embedding(path):
    """word2vec (Mikolov et al. 2013). A sample is a word, the next one, and random words."""
    words = re.findall(r"[a-z']+", Path(path).read_text().lower())
    vocabulary = {word: index for index, word in enumerate(sorted(set(words)))}
    ids = torch.tensor([vocabulary[word] for word in words])
    pairs = ids.unfold(0, 2, 1)
    # As in the paper, negative words are drawn in proportion to their frequency to the power 3/4.
    negatives = (ids.bincount() ** 0.75).multinomial(
        len(pairs) * NEGATIVES, replacement=True, generator=torch.Generator().manual_seed(0)
    )
    train, test = split(torch.cat([pairs, negatives.view(-1, NEGATIVES)], 1), TEST_PAIRS)
    model = SkipGram(len(vocabulary))
    return caps.Task(model=model, train=train, test=test, loss=negative_sampling_loss)
