"""Times the training steps of a case in PyTorch: eager, compiled, or captured in a CUDA graph."""

import itertools

import torch
from side import read_arguments, read_batches, report, time_steps
from torch_models import loss_of, new_model
from torch_setup import autocast, new_optimizer, open_device, pinned, trained_parameters

WARM_UP_STEPS = 3

flags, case = read_arguments()
device = open_device(flags)
is_gpu = device.type == "cuda"
is_captured = flags.mode == "graph" and is_gpu
model = new_model(flags.folder, case, device)
parameters = trained_parameters(model)
optimizer = new_optimizer(model, case["optimizer"], is_captured)
features, target = (pinned(array, device) for array in read_batches(flags.folder, case))
batches = itertools.cycle(zip(features, target))
# The compiled function includes the loss, so that the scores of a large vocabulary are never stored in float32.
forward = torch.compile(loss_of) if flags.mode == "compile" else loss_of


def train_on(batch):
    with autocast(device, is_captured):
        loss = forward(model, *batch)
    loss.backward()
    if "gradClipNorm" in case:
        torch.nn.utils.clip_grad_norm_(parameters, case["gradClipNorm"])
    optimizer.step()
    optimizer.zero_grad()
    return loss.detach()


def plain_step():
    return train_on([part.to(device, non_blocking=True) for part in next(batches)])


def captured_step():
    """Returns a step that copies its batch into the inputs of a graph. Without a GPU, it computes the step instead."""
    inputs = [part.to(device, copy=True) for part in next(batches)]
    if is_gpu:
        stream = torch.cuda.Stream()
        stream.wait_stream(torch.cuda.current_stream())
        with torch.cuda.stream(stream):
            for _ in range(WARM_UP_STEPS):
                train_on(inputs)
        torch.cuda.current_stream().wait_stream(stream)
        graph = torch.cuda.CUDAGraph()
        with torch.cuda.graph(graph, stream=stream):
            loss = train_on(inputs)

    def step():
        for fixed, part in zip(inputs, next(batches)):
            fixed.copy_(part, non_blocking=True)
        if not is_gpu:
            return train_on(inputs)
        graph.replay()
        return loss

    return step


step = captured_step() if flags.mode == "graph" else plain_step
figures = {"loss": float(step()), "parameters": sum(each.numel() for each in parameters)}
if not flags.first_step:
    for _ in range(WARM_UP_STEPS):
        float(step())
    if is_gpu:
        # Other processes need the memory while this one waits. The peak leaves out the trials of cuDNN.
        torch.cuda.empty_cache()
        torch.cuda.reset_peak_memory_stats()
    figures |= time_steps(step, flags.seconds)
    if is_gpu and flags.mode != "graph":
        figures["peakMiB"] = torch.cuda.max_memory_allocated() / 2**20
report(figures)
