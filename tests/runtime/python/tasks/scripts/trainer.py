"""Trains a small GPT-2 with Hugging Face's Trainer, and saves the weights as train.py does."""

import sys
from pathlib import Path

import torch
from transformers import GPT2Config, GPT2LMHeadModel, Trainer, TrainingArguments

out = Path(sys.argv[-1])
torch.manual_seed(0)
model = GPT2LMHeadModel(GPT2Config(vocab_size=50, n_positions=16, n_embd=16, n_layer=2, n_head=2))
rows = [{"input_ids": tokens, "labels": tokens} for tokens in torch.randint(50, (96, 16))]
arguments = TrainingArguments(
    out,
    use_cpu=True,
    ddp_backend="gloo",
    max_steps=6,
    per_device_train_batch_size=4,
    gradient_accumulation_steps=2,
    optim="sgd",
    learning_rate=0.5,
    eval_strategy="steps",
    eval_steps=3,
    report_to="none",
)
Trainer(model, arguments, train_dataset=rows, eval_dataset=rows[:16]).train()
out.mkdir(exist_ok=True)
torch.save(
    {"weights": [parameter.detach() for parameter in model.parameters()]},
    out / f"{arguments.process_index}.pt",
)
