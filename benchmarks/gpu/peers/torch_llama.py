"""Trains adapters from train.jsonl and saves them, with the recipe of `tutti run --adapt`."""

import json
import math
import time

import numpy as np
import torch
from side import END_TOKEN, read_arguments, report
from torch_models import loss_of, new_model
from torch_setup import autocast, new_optimizer, open_device, pinned
from transformers import AutoTokenizer

IGNORED = -100

flags, case = read_arguments()
device = open_device(flags)
batch_size, command = case["batchSize"], case["command"]

tokenizer = AutoTokenizer.from_pretrained(flags.folder / "model")
examples = [json.loads(line) for line in (flags.folder / "train.jsonl").read_text().splitlines()]
prompts, completions = (tokenizer([each[name] for each in examples])["input_ids"] for name in ("prompt", "completion"))
# All rows have the same length, and only their completions are targets.
tokens = np.array([prompt + completion for prompt, completion in zip(prompts, completions)])
labels = np.array([[IGNORED] * (len(prompt) - 1) + completion + [END_TOKEN] for prompt, completion in zip(prompts, completions)])
tokens, labels = (pinned(array, device).to(device, non_blocking=True) for array in (tokens, labels))
train_rows, test_rows = torch.randperm(len(examples), device=device).split([command["rows"], command["testRows"]])

model = new_model(flags.folder, case, device)
optimizer = new_optimizer(model, {"kind": "adam", "decoupled": True, "learningRate": 1e-3, "weightDecay": 0.01})
batches_per_epoch = len(train_rows) // batch_size
steps = flags.steps or command["epochs"] * batches_per_epoch
rising = max(1, round(steps / 10))
schedule = torch.optim.lr_scheduler.LambdaLR(optimizer, lambda step: min(1, (step + 1) / rising) * (1 - step / steps))
forward = torch.compile(loss_of) if flags.mode == "compile" else loss_of


@torch.no_grad()
def perplexity():
    """It is never compiled, because that would take longer than it saves."""
    with autocast(device):
        total = sum(len(rows) * loss_of(model, tokens[rows], labels[rows]) for rows in test_rows.split(batch_size))
    return math.exp(float(total) / len(test_rows))


started = time.perf_counter()
for step in range(steps):
    place = step % batches_per_epoch
    if place == 0:
        order = train_rows[torch.randperm(len(train_rows), device=device)]
    rows = order[place * batch_size : (place + 1) * batch_size]
    with autocast(device):
        loss = forward(model, tokens[rows], labels[rows])
    loss.backward()
    optimizer.step()
    optimizer.zero_grad()
    schedule.step()
    if place == batches_per_epoch - 1 or step == steps - 1:
        score = perplexity()
loop_seconds = time.perf_counter() - started

model.body.save_pretrained(flags.out)
report({"steps": steps, "score": score, "loopSeconds": loop_seconds})
