"""Trains LeNet-5 with DistributedDataParallel until it is stopped, and prints its steps: `torchrun … train.py DATA_FOLDER CHECKPOINT`."""
import json
import os
import sys
from datetime import timedelta

import numpy as np
import torch
import torch.distributed as dist
from torch import nn

folder, checkpoint = sys.argv[1:]
torch.set_num_threads(1)
dist.init_process_group("gloo")
rank, workers = dist.get_rank(), dist.get_world_size()
images, labels = (np.load(f"{folder}/{name}.npy", mmap_mode="r") for name in "xy")

model = nn.Sequential(
    nn.Conv2d(1, 6, 5, padding=2), nn.Tanh(), nn.AvgPool2d(2), nn.Conv2d(6, 16, 5), nn.Tanh(), nn.AvgPool2d(2),
    nn.Flatten(), nn.Linear(400, 120), nn.Tanh(), nn.Linear(120, 84), nn.Tanh(), nn.Linear(84, 10),
)
optimizer = torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)
step = 0
if os.path.exists(checkpoint):
    step, parameters, slots = torch.load(checkpoint)
    model.load_state_dict(parameters)
    optimizer.load_state_dict(slots)
replica = nn.parallel.DistributedDataParallel(model)
# With the default, a cut link would be noticed after 30 minutes. The start may take longer than this limit.
dist.distributed_c10d._set_pg_timeout(timedelta(seconds=5))

start = step
while True:
    rows = np.random.default_rng(step).integers(len(images), size=96)[rank::workers]
    optimizer.zero_grad()
    nn.functional.cross_entropy(replica(torch.from_numpy(images[rows, None])), torch.from_numpy(labels[rows]).long()).backward()
    optimizer.step()
    step += 1
    if rank == 0:
        print(json.dumps({"step": step, "start": start, "workers": workers}), flush=True)
        torch.save((step, model.state_dict(), optimizer.state_dict()), f"{checkpoint}.new")
        os.replace(f"{checkpoint}.new", checkpoint)
