"""The tasks of test_tasks.py. Each takes the GPU if there is one."""

import os
import signal
import time
from pathlib import Path

import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import caps_runtime as caps

DEVICE = "cuda" if torch.cuda.is_available() else "cpu"
CLASSES = 5


def samples(count, *shape):
    return TensorDataset(torch.randn(count, *shape), torch.randint(CLASSES, [count]))


def adamw(**options):
    return lambda model: torch.optim.AdamW(model.parameters(), **options)


def classifier(model, *shape, **fields):
    """Three nodes get 22, 21 and 21 samples, so batches differ in size."""
    fields = {"device": DEVICE, "optimizer": adamw(), "test": samples(8, *shape)} | fields
    return caps.Task(model, samples(64, *shape), **fields)


def convolutions(*pooling, features=8 * 6 * 6):
    layers = nn.Conv2d(3, 8, 3), nn.BatchNorm2d(8), nn.ReLU(), nn.Dropout(0.2), *pooling
    return nn.Sequential(*layers, nn.Flatten(), nn.Linear(features, CLASSES))


class Attention(nn.Module):
    """Its sequences are long enough for the fused kernels to split them."""

    def __init__(self, warps):
        super().__init__()
        self.layer = nn.TransformerEncoderLayer(128, 2, 128, 0.1, batch_first=True)
        self.head, self.warps = nn.Linear(128, CLASSES), warps

    def forward(self, inputs):
        logits = self.head(self.layer(inputs).mean(1))
        if not self.warps:
            return logits
        # The gradient of this term is zero, so the bits still show whether attention repeats.
        image = logits[:, None, None]
        grid = logits.new_zeros(len(logits), 1, 1, 2)
        return logits + 0 * functional.grid_sample(image, grid, align_corners=False).sum()


def attention(warps=False, strict=False):
    if strict:
        torch.use_deterministic_algorithms(True)
    return classifier(Attention(warps), 768, 128)


def pooling():
    layers = nn.AdaptiveAvgPool2d((9, 17)), nn.AdaptiveMaxPool2d(6)
    return classifier(convolutions(*layers), 3, 16, 16)


def fused_channels_last():
    model = convolutions().to(memory_format=torch.channels_last)
    scheduler = torch.optim.lr_scheduler.CosineAnnealingLR
    return classifier(model, 3, 8, 8, optimizer=adamw(fused=True), scheduler=scheduler, prefetch=1)


def all_on_device():
    torch.set_default_device(DEVICE)

    def optimizer(model):
        return adamw(lr=torch.tensor(1e-3), capturable=DEVICE == "cuda")(model)

    scheduler = torch.optim.lr_scheduler.CosineAnnealingLR
    return classifier(
        convolutions(), 3, 8, 8, device=None, optimizer=optimizer, scheduler=scheduler
    )


def compiled():
    model = nn.Sequential(nn.Linear(16, 64), nn.Dropout(0.2), nn.Linear(64, CLASSES))
    return classifier(torch.compile(model), 16, test=None)


class Recurrent(nn.Module):
    def __init__(self, flattens):
        super().__init__()
        self.body = nn.LSTM(8, 31, 2, dropout=0.3, batch_first=True)
        self.head, self.flattens = nn.Linear(31, CLASSES), flattens

    def forward(self, inputs):
        if self.flattens:
            self.body.flatten_parameters()
        return self.head(self.body(inputs)[0][:, -1])


def recurrent(flattens=False):
    return classifier(Recurrent(flattens), 12, 8)


def alexnet():
    import torchvision

    model = torchvision.models.alexnet()
    model.classifier = nn.Linear(256 * 6 * 6, CLASSES)
    return classifier(model, 3, 96, 96)


def llama(lora=False):
    import transformers

    sizes = {"hidden_size": 128, "intermediate_size": 128, "num_attention_heads": 2}
    config = transformers.LlamaConfig(vocab_size=32, num_hidden_layers=1, use_cache=False, **sizes)
    model = transformers.LlamaForCausalLM(config)
    if lora:
        import peft

        model = peft.get_peft_model(model.bfloat16(), peft.LoraConfig(target_modules=["q_proj"]))
    return caps.Task(
        model,
        list(torch.randint(32, (64, 768))),
        loss=lambda model, tokens: model(tokens, labels=tokens).loss,
        device=DEVICE,
        optimizer=adamw(),
    )


def deep_cnn():
    blocks = [(nn.GroupNorm(8, 64), nn.ReLU(), nn.Conv2d(64, 64, 3, padding=1)) for _ in range(12)]
    layers = nn.Conv2d(3, 64, 3, padding=1), *sum(blocks, ()), nn.Flatten()
    return classifier(nn.Sequential(*layers, nn.Linear(64 * 16 * 16, CLASSES)), 3, 16, 16)


def with_a_bad_sample():
    """``binary_cross_entropy`` asserts that its input is no NaN. No dry run reads that sample."""
    inputs = torch.randn(96, 4)
    inputs[40, 0] = torch.nan

    def loss(model, batch):
        probabilities = model(batch[0]).sigmoid()
        return functional.binary_cross_entropy(probabilities, torch.ones_like(probabilities))

    optimizer = lambda model: torch.optim.SGD(model.parameters(), 0.1, 0.9)  # noqa: E731
    data = TensorDataset(inputs)
    return caps.Task(nn.Linear(4, 1), data, loss=loss, device=DEVICE, optimizer=optimizer)


def wide(gpu_bytes=0):
    """Has 17 MB of weights."""
    if gpu_bytes:
        torch.cuda.set_per_process_memory_fraction(gpu_bytes / torch.cuda.mem_get_info()[1])
    layers = nn.Linear(4, 2048), nn.Linear(2048, 2048), nn.Linear(2048, CLASSES)
    return classifier(nn.Sequential(*layers), 4)


def stopping():
    """If the file "pid" exists, interrupts that process in the 40th pass."""

    def loss(model, batch):
        if Path("pid").exists():
            with open("passes", "a") as passes:
                passes.write(".")
            if Path("passes").stat().st_size == 40:
                os.kill(int(Path("pid").read_text()), signal.SIGINT)
                time.sleep(0.5)
        return functional.cross_entropy(model(batch[0]), batch[1])

    optimizer = adamw(capturable=DEVICE == "cuda")
    return classifier(convolutions(), 3, 8, 8, loss=loss, optimizer=optimizer)
