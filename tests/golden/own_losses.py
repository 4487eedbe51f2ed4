"""Writes own-losses/: tiny models, their rows, and the losses and predictions of PyTorch after three steps of SGD on all rows."""
import json
from pathlib import Path

import numpy as np
import onnx
import torch
import torch.nn.functional as F
from torch import nn

folder = Path(__file__).parent / 'own-losses'
folder.mkdir(exist_ok=True)
torch.manual_seed(1)
ROWS = 8
expected = {}


def record(name, model, inputs, labels, loss=None, names=None):
    """Without `loss`, the model reads the labels, and returns its loss and its prediction."""
    given = inputs if loss else inputs | labels
    shapes = {key: {0: 'batch'} for key in given}
    names = names or (['output'] if loss else ['loss', 'output'])
    options = {'dynamic_shapes': shapes, 'output_names': names, 'optimize': False, 'verbose': False}
    proto = torch.onnx.export(model.eval(), (), kwargs=given, **options).model_proto
    # The metadata of the nodes has the paths of this machine.
    for node in proto.graph.node:
        del node.metadata_props[:]
    del proto.graph.value_info[:]
    onnx.save(proto, folder / f'{name}.onnx')
    # The order of the arrays must not matter.
    np.savez_compressed(folder / f'{name}.npz', **{key: value.numpy() for key, value in reversed((inputs | labels).items())})

    def run():
        result = model(**given)
        return (loss(result, *labels.values()), result) if loss else (result[0].mean(), result[1])

    optimizer = torch.optim.SGD(model.parameters(), lr=0.1)
    first = run()[0].item()
    for _ in range(3):
        optimizer.zero_grad()
        run()[0].backward()
        optimizer.step()
    last, output = run()
    expected[name] = {'first': first, 'last': last.item(), 'output': [round(value, 7) for value in output[0].flatten().tolist()]}


class Shop(nn.Module):
    """Numbers and ids, two labels, and a loss that has a parameter and reads a hidden layer."""

    def __init__(self, mixes=False):
        super().__init__()
        self.items, self.hidden, self.out = nn.Embedding(100, 2), nn.Linear(7, 4), nn.Linear(4, 2)
        self.log_scale = nn.Parameter(torch.tensor([0.1, -0.2]))
        self.mixes = mixes

    def forward(self, prices, ids, target, weight):
        hidden = torch.tanh(self.hidden(torch.cat([prices, self.items(ids).flatten(1)], 1)))
        output = self.out(hidden)
        loss = ((output - target).abs() * self.log_scale.exp() - self.log_scale).sum(1) * weight + (hidden * hidden).mean(1)
        return loss / weight.sum() if self.mixes else loss, output


class Autoencoder(nn.Sequential):
    def forward(self, input):
        output = super().forward(input)
        return (output - input).abs().mean(1), output


class Tagger(nn.Sequential):
    def forward(self, input_ids, labels):
        logits = super().forward(input_ids)
        losses = F.cross_entropy(logits.transpose(1, 2), labels, reduction='none')
        return losses.sum(1) / (labels != -100).sum(1).clamp(min=1), logits


def perceptron(outputs, kind=nn.Sequential):
    return kind(nn.Linear(3, 4), nn.Tanh(), nn.Linear(4, outputs))


def uneven(*shape):
    """The first half of the rows has no target at all."""
    labels = torch.randint(3, (ROWS, *shape))
    labels[torch.rand(labels.shape) < 0.3] = -100
    labels[: ROWS // 2] = -100
    return {'labels': labels}


numbers = {'input': torch.randn(ROWS, 3)}
shop = {'prices': torch.randn(ROWS, 3), 'ids': torch.randint(5, (ROWS, 2))}, {'target': torch.randn(ROWS, 2), 'weight': torch.rand(ROWS)}
record('shop', Shop(), *shop)
record('mixing', Shop(mixes=True), *shop)
record('autoencoder', perceptron(3, Autoencoder), numbers, {})
record('tagger', Tagger(nn.Embedding(5, 3), *perceptron(3)), {'input_ids': torch.randint(5, (ROWS, 4))}, uneven(4))
segmenter = nn.Sequential(nn.Conv2d(2, 4, 3, padding=1), nn.Tanh(), nn.Conv2d(4, 3, 1))
record('pixels', segmenter, {'input': torch.randn(ROWS, 2, 4, 3)}, uneven(4, 3), F.cross_entropy)
record('classes', perceptron(5), numbers, uneven(), F.cross_entropy)
record('labels', perceptron(3), numbers, {'labels': torch.rand(ROWS, 3) < 0.4}, lambda x, y: F.binary_cross_entropy_with_logits(x, y.float()))


def focal(logits, labels):
    losses = F.cross_entropy(logits, labels, reduction='none')
    return ((1 - (-losses).exp()) * losses).mean()


record('focal', perceptron(3), numbers, uneven(), focal)


class Bytes(nn.Linear):
    def forward(self, image, age):
        return super().forward(torch.cat([(image.float() / 255).flatten(1), age], 1))


class Squares(nn.Linear):
    """Returns its prediction first."""

    def forward(self, input, y):
        output = super().forward(input)
        return output, ((output - y) ** 2).mean(1)


pictures = {'image': torch.randint(256, (ROWS, 2, 2), dtype=torch.uint8), 'age': torch.randn(ROWS, 1)}
record('bytes', Bytes(5, 3), pictures, uneven(), F.cross_entropy)
for name, names in {'swapped': ['loss', 'output'], 'unnamed': ['first', 'second']}.items():
    record(name, Squares(3, 1), numbers, {'y': torch.randn(ROWS, 1)}, names=names)
    del expected[name]
(folder / 'expected.json').write_text(json.dumps(expected) + '\n')
for name, count in {'two': 2, 'five': 5}.items():
    np.savez(folder / f'{name}-classes.npz', x=np.sin(np.arange(60, dtype='float32')).reshape(20, 3), y=np.arange(20) % count)
