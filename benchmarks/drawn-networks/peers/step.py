"""A training step of a drawn network in PyTorch. The argument is the network as JSON (see draw.ts).

Each line `run <iterations>` on standard input is answered with the seconds of a step.
"""

import json
import os
import sys
import time

import torch
from torch import nn
from torch.nn import functional as F

torch.set_num_threads(int(os.environ.get("OMP_NUM_THREADS", "1")))
torch.manual_seed(1)


class Residual(nn.Sequential):
    def forward(self, x):
        return x + super().forward(x)


class Mean(nn.Module):
    def __init__(self, dims):
        super().__init__()
        self.dims = dims

    def forward(self, x):
        return x.mean(self.dims)


class Recurrent(nn.Module):
    def __init__(self, cell, width, units):
        super().__init__()
        self.cell = cell(width, units, batch_first=True)

    def forward(self, x):
        return self.cell(x)[0]


def module_of(layer, x):
    """The module of a layer whose input is like x."""
    is_image, channels, width = x.dim() == 4, x.shape[1], x.shape[-1]
    match layer["kind"]:
        case "dense":
            return nn.Linear(width, layer["units"])
        case "conv":
            conv, kernel = (nn.Conv2d if is_image else nn.Conv1d), layer["kernel"]
            return conv(channels, layer["channels"], kernel, layer["stride"], kernel // 2, groups=layer["groups"])
        case "residual":
            return Residual(*modules_of(layer["layers"], x))
        case "embedding":
            return nn.Embedding(layer["rows"], layer["width"])
        case "transformer":
            return nn.TransformerEncoderLayer(width, layer["heads"], 4 * width, 0, "gelu", batch_first=True, norm_first=True)
        case "lstm" | "gru":
            return Recurrent(nn.LSTM if layer["kind"] == "lstm" else nn.GRU, width, layer["units"])
        case "batchNorm":
            return (nn.BatchNorm2d if is_image else nn.BatchNorm1d)(channels)
        case "groupNorm":
            return nn.GroupNorm(8, channels)
        case "instanceNorm":
            return nn.InstanceNorm2d(channels)
        case "layerNorm":
            return nn.LayerNorm(width)
        case "maxPool":
            return (nn.MaxPool2d if is_image else nn.MaxPool1d)(2)
        case "meanOfPixels":
            return Mean(list(range(2, x.dim())))
        case "meanOfSteps":
            return Mean([1])
        case activation:
            return {"relu": nn.ReLU, "gelu": nn.GELU, "silu": nn.SiLU}[activation]()


def modules_of(layers, x):
    modules = []
    for layer in layers:
        modules.append(module_of(layer, x))
        x = modules[-1](x)
    return modules


def main():
    network = json.loads(sys.argv[1])
    shape = [network["batchSize"], *network["input"]]
    x = torch.randint(0, network["tokens"], shape) if "tokens" in network else torch.rand(shape)
    target = torch.randint(0, network["classes"], shape[:1])
    with torch.no_grad():
        model = nn.Sequential(*modules_of(network["layers"], x))
    if network["optimizer"] == "sgd":
        optimizer = torch.optim.SGD(model.parameters(), lr=0.01, momentum=0.9)
    else:
        optimizer = torch.optim.Adam(model.parameters(), lr=1e-3)
    facts = {"parameters": sum(each.numel() for each in model.parameters()), "versions": {"torch": torch.__version__}}

    for line in sys.stdin:
        iterations = int(line.split()[1])
        start = time.perf_counter()
        for _ in range(iterations):
            optimizer.zero_grad(set_to_none=True)
            F.cross_entropy(model(x), target).backward()
            optimizer.step()
        print(json.dumps({"seconds_per_iteration": (time.perf_counter() - start) / iterations, **facts}), flush=True)


if __name__ == "__main__":
    main()
