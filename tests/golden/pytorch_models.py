"""Exports tiny models from PyTorch, and records three steps of SGD on the squared error of their first output.

    python tests/golden/pytorch_models.py tests/golden/pytorch [NAME ...]

NAME.onnx.gz has optimize=False, and NAME.default.onnx.gz is optimised. NAME.safetensors has the inputs, the target, the output before and
after training, and the trained state_dict.
"""
import gc
import gzip
import sys
from pathlib import Path

gc.set_threshold(200_000, 50, 100)

import torch
from pytorch_architectures import ARCHITECTURES
from safetensors.torch import save_file

RATE = 0.05
ALSO_OPTIMISED = ['llama', 'unet', 'lstm', 'gru', 'twins-fresh', 'norms', 'gpt2', 'bags']


def strip(graph):
    """Leaves out the metadata that contains the paths of this machine, or that only repeats other metadata."""
    for node in graph.node:
        for entry in list(node.metadata_props):
            if entry.key in ('pkg.torch.onnx.stack_trace', 'namespace'):
                node.metadata_props.remove(entry)
        for attribute in node.attribute:
            strip(attribute.g)


def save(model, path):
    strip(model.graph)
    Path(path).write_bytes(gzip.compress(model.SerializeToString(), mtime=0))


def record(folder, name):
    torch.manual_seed(1)
    model, inputs = ARCHITECTURES[name]()
    with torch.no_grad():
        # Without noise, many tensors are equal, and a test cannot tell them apart.
        for key, values in [*model.named_parameters(), *model.named_buffers()]:
            if 'running_' in key:
                values += 0.2 * torch.rand_like(values)
            elif isinstance(values, torch.nn.Parameter) and not name.endswith('-fresh'):
                values += 0.2 * torch.randn_like(values)

    model.train(name.endswith('-training'))
    program = torch.onnx.export(model, (), kwargs=inputs, optimize=False, verbose=False, dynamic_shapes={key: {0: 'batch'} for key in inputs})
    save(program.model_proto, f'{folder}/{name}.onnx.gz')
    if name in ALSO_OPTIMISED:
        program.optimize()
        save(program.model_proto, f'{folder}/{name}.default.onnx.gz')

    def predict(training):
        output = model.train(training)(**inputs)
        return output if torch.is_tensor(output) else output[0]

    before = predict(False)
    target = torch.randn(before.shape)
    optimizer = torch.optim.SGD(model.parameters(), RATE)
    for _ in range(3):
        optimizer.zero_grad()
        torch.nn.functional.mse_loss(predict(True), target).backward()
        optimizer.step()
    tensors = dict(before=before, target=target, after=predict(False))
    tensors.update({f'input/{key}': values for key, values in inputs.items()})
    tensors.update({f'state/{key}': values for key, values in model.state_dict().items()})
    save_file({key: values.detach().float().contiguous().clone() for key, values in tensors.items()}, f'{folder}/{name}.safetensors')


if __name__ == '__main__':
    for name in sys.argv[2:] or ARCHITECTURES:
        record(sys.argv[1], name)
