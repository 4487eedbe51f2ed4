"""Trains ResNet-20 from files in CIFAR-10's format and saves it, like ../ours/cifar.ts. All images stay on the device."""

import time

import numpy as np
import torch
from side import read_arguments, report
from torch_models import loss_of, new_model
from torch_setup import autocast, new_optimizer, open_device

TEST_BATCH_SIZE = 500

flags, case = read_arguments()
device = open_device(flags)
batch_size = case["batchSize"]


def read_records(name):
    records = torch.from_numpy(np.fromfile(flags.folder / name, np.uint8)).to(device).view(-1, 1 + 3 * 32 * 32)
    return records[:, 1:].contiguous().view(-1, 3, 32, 32), records[:, 0].long()


images, labels = read_records("train_batch.bin")
test_images, test_labels = read_records("test_batch.bin")
model = new_model(flags.folder, case, device)
optimizer = new_optimizer(model, {"kind": "sgd", "learningRate": 0.1, "momentum": 0.9, "weightDecay": 1e-4})
batches_per_epoch = len(images) // batch_size
steps = flags.steps or case["command"]["epochs"] * batches_per_epoch
schedule = torch.optim.lr_scheduler.CosineAnnealingLR(optimizer, steps)
# Launching the kernels takes longer than running them, so the compiled model uses CUDA graphs.
forward = torch.compile(loss_of, mode="reduce-overhead") if flags.mode == "compile" else loss_of


@torch.no_grad()
def accuracy():
    """It is never compiled, because that would take longer than it saves."""
    model.eval()
    with autocast(device):
        predictions = torch.cat([model(part).argmax(1) for part in test_images.split(TEST_BATCH_SIZE)])
    model.train()
    return float((predictions == test_labels).float().mean())


started = time.perf_counter()
for step in range(steps):
    place = step % batches_per_epoch
    if place == 0:
        order = torch.randperm(len(images), device=device)
    rows = order[place * batch_size : (place + 1) * batch_size]
    torch.compiler.cudagraph_mark_step_begin()
    with autocast(device):
        loss = forward(model, images[rows], labels[rows])
    loss.backward()
    optimizer.step()
    optimizer.zero_grad()
    schedule.step()
    if place == batches_per_epoch - 1 or step == steps - 1:
        score = accuracy()
loop_seconds = time.perf_counter() - started

flags.out.mkdir(parents=True, exist_ok=True)
torch.save(model.state_dict(), flags.out / "model.pt")
report({"steps": steps, "score": score, "loopSeconds": loop_seconds})
