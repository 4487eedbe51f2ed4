"""Runs one step of a new network in PyTorch, and prints the processor time until its end: `python first_step.py CASE`."""
import json
import sys
import time

import torch
from torch import nn

torch.set_num_threads(1)


def lenet5():
    model = nn.Sequential(
        nn.Conv2d(1, 6, 5, padding=2), nn.Tanh(), nn.AvgPool2d(2), nn.Conv2d(6, 16, 5), nn.Tanh(), nn.AvgPool2d(2),
        nn.Flatten(), nn.Linear(400, 120), nn.Tanh(), nn.Linear(120, 84), nn.Tanh(), nn.Linear(84, 10),
    )
    return model, torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)


class Encoder(nn.Module):
    def __init__(self):
        super().__init__()
        self.tokens = nn.Embedding(30522, 384)
        self.positions = nn.Parameter(torch.randn(128, 384))
        self.blocks = nn.ModuleList(
            nn.TransformerEncoderLayer(384, 12, 1536, dropout=0, activation="gelu", batch_first=True) for _ in range(6)
        )
        self.out = nn.Linear(384, 2)

    def forward(self, tokens):
        h = self.tokens(tokens) + self.positions
        for block in self.blocks:
            h = block(h, src_key_padding_mask=tokens == 0)
        return self.out(h.mean(1))


def encoder():
    model = Encoder()
    return model, torch.optim.Adam(model.parameters(), lr=2e-5)


build, rows = {
    "lenet-5": (lenet5, torch.rand(64, 1, 28, 28)),
    "encoder": (encoder, torch.randint(1, 30522, (16, 128))),
}[sys.argv[1]]
target = torch.arange(len(rows)) % 2

before = time.process_time()
model, optimizer = build()
nn.functional.cross_entropy(model(rows), target).backward()
optimizer.step()
total = time.process_time()
print(json.dumps({"processorSeconds": total - before, "processSeconds": total, "version": torch.__version__}))
