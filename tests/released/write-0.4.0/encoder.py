"""Writes the model folder that imports.ts trains. The exporter drops the names of its matrices, and the buffer that it never reads."""
import sys
from pathlib import Path

import torch
from torch import nn


class Encoder(nn.Module):
    def __init__(self):
        super().__init__()
        self.words = nn.Embedding(12, 4)
        self.first = nn.Linear(4, 5, bias=False)
        self.second = nn.Linear(5, 3, bias=False)
        self.last = nn.Linear(3, 2)
        self.register_buffer('positions', torch.randn(8, 4), persistent=False)
        self.register_buffer('unused', torch.randn(2))

    def forward(self, input_ids, attention_mask):
        hidden = self.second(self.first(self.words(input_ids) + self.positions[:6]).tanh())
        return self.last((hidden * attention_mask[..., None]).mean(1))


torch.manual_seed(1)
example = dict(input_ids=torch.randint(12, (2, 6)), attention_mask=torch.ones(2, 6).long())
shapes = {name: {0: 'batch'} for name in example}
model = torch.onnx.export(Encoder().eval(), (), kwargs=example, dynamic_shapes=shapes, output_names=['logits'], verbose=False).model_proto
for node in model.graph.node:
    for entry in list(node.metadata_props):
        if entry.key == 'pkg.torch.onnx.stack_trace':
            node.metadata_props.remove(entry)

folder = Path(sys.argv[1])
(folder / 'onnx').mkdir(parents=True)
(folder / 'onnx/model.onnx').write_bytes(model.SerializeToString())
(folder / 'config.json').write_text('{"model_type": "other", "pad_token_id": 1}\n')
(folder / 'vocab.txt').write_text('\n'.join(['[UNK]', '[PAD]', '[CLS]', '[SEP]', *'efghijkl']))
