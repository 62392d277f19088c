"""Counts the bfloat16 weights of DistilGPT2 that a step of fine-tuning leaves unchanged.

The setup is that of scenarios/studies/caps/fine_tuning.toml, with other batches. The first loop is
plain Adam. The second has two workers and a server that follow the default rule of `caps`.
"""

import argparse
from pathlib import Path

import torch
from transformers import AutoModelForCausalLM, AutoTokenizer

MODEL = "distilbert/distilgpt2"
WORKERS, CONTEXT = 2, 64


def train_step(model, optimizer, tokens):
    optimizer.zero_grad()
    with torch.enable_grad():
        model(input_ids=tokens, labels=tokens).loss.backward()
    optimizer.step()


def refresh(rounded, weights):
    """Rounds `weights` into the list `rounded`, and returns the number of changed elements."""
    before = rounded.copy()
    rounded[:] = [weight.bfloat16() for weight in weights]
    return sum(int((old != new).count_nonzero()) for old, new in zip(before, rounded))


def plain(model, batches, lr):
    """Yields the number of changed elements of each step."""
    optimizer = torch.optim.Adam(model.parameters(), lr, fused=True)
    rounded = [weight.bfloat16() for weight in model.parameters()]
    for tokens in batches:
        train_step(model, optimizer, tokens)
        yield {"weights": refresh(rounded, model.parameters())}


def skipping(model, batches, lr):
    """Yields the number of sent elements of each step. Leaves the server's weights in `model`."""
    weights = list(model.parameters())
    server = [weight.clone() for weight in weights]
    rounded = [weight.bfloat16() for weight in weights]
    optimizers = [torch.optim.Adam(weights, lr, fused=True) for _ in range(WORKERS)]
    residuals = [[torch.zeros_like(weight) for weight in weights] for _ in range(WORKERS)]
    for batch in batches:
        pushed = 0
        for tokens, optimizer, residual in zip(batch.split(1), optimizers, residuals):
            for weight, start in zip(weights, rounded):
                weight.copy_(start)
            train_step(model, optimizer, tokens)
            for weight, start, unsent, master in zip(weights, rounded, residual, server):
                unsent += weight - start
                chosen = ((weight - unsent).bfloat16() != weight.bfloat16()).nonzero(as_tuple=True)
                sent = unsent[chosen].bfloat16()
                unsent[chosen] -= sent
                master[chosen] += sent / WORKERS
                pushed += len(sent)
        yield {"pushes": pushed / WORKERS, "pulls": refresh(rounded, server)}
    for weight, master in zip(weights, server):
        weight.copy_(master)


@torch.no_grad()
def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("text", type=Path, help="Tiny Shakespeare's input.txt")
    parser.add_argument("--lr", type=float, default=1e-5)
    parser.add_argument("--steps", type=int, default=10)
    args = parser.parse_args()
    tokens = AutoTokenizer.from_pretrained(MODEL).encode(args.text.read_text(), verbose=False)
    windows = torch.tensor(tokens).unfold(0, CONTEXT, CONTEXT)
    train, test = windows.tensor_split([int(0.9 * len(windows))])
    test = test[:: len(test) // 16][:16]
    torch.manual_seed(1)
    batches = train[torch.randint(len(train), (args.steps, WORKERS))]
    for loop in (plain, skipping):
        model = AutoModelForCausalLM.from_pretrained(MODEL).eval()  # no dropout
        counts = list(loop(model, batches, args.lr))
        for name in counts[0]:
            changed = sum(count[name] for count in counts) / args.steps / model.num_parameters()
            print(f"{loop.__name__}: {1 - changed:.2%} of the {name} unchanged per step")
        print(f"{loop.__name__}: test loss {model(input_ids=test, labels=test).loss:.4f}")


if __name__ == "__main__":
    main()
