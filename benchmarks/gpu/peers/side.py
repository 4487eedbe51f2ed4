"""What all baselines share: their arguments, their rows and their messages, which ../side-process.ts describes."""

import argparse
import json
import math
import sys
import time
from pathlib import Path

import numpy as np

PADDING_TOKEN, END_TOKEN = 0, 1
# The other processes may still have kernels in the GPU's queue when a turn begins.
SETTLE_SECONDS = 0.3


def read_arguments():
    """Returns the flags, and the case of ../cases.ts."""
    parser = argparse.ArgumentParser()
    parser.add_argument("folder", type=Path, help="the folder of the case")
    parser.add_argument("--mode", choices=["eager", "compile", "graph"], default="eager")
    parser.add_argument("--seconds", type=float, default=1.5, help="how long steps are timed")
    parser.add_argument("--first-step", action="store_true", help="end after the first step")
    parser.add_argument("--steps", type=int, help="shorten a whole command")
    parser.add_argument("--out", type=Path, help="where a whole command saves its model")
    parser.add_argument("--allow-cpu", action="store_true")
    flags = parser.parse_args()
    return flags, json.loads((flags.folder / "case.json").read_text())


def read_batches(folder, case):
    """Returns the features and the targets. Their first dimension counts the batches."""
    counts = (case["batches"], case["batchSize"])
    features = np.fromfile(folder / "features.bin", np.uint8 if case["rowKind"] == "image" else np.int32)
    target = np.fromfile(folder / "target.bin", np.int32)
    target_shape = case["rowShape"] if case["rowKind"] == "running text" else []
    return features.reshape(*counts, *case["rowShape"]), target.reshape(*counts, *target_shape)


def report(figures, remark=None):
    libraries = ["torch", "torchvision", "transformers", "peft", "jax", "optax"]
    versions = {name: str(sys.modules[name].__version__) for name in libraries if name in sys.modules}
    finite = {name: value for name, value in figures.items() if math.isfinite(value)}
    if len(finite) < len(figures):
        remark = "the baseline has diverged"
    print(json.dumps({"figures": finite, "versions": versions, **({"remark": remark} if remark else {})}), flush=True)


def wait_for_turn():
    """Returns when all other processes of the benchmark are paused."""
    print(json.dumps({"wantsTurn": True}), flush=True)
    sys.stdin.readline()


def time_steps(step, seconds):
    """Returns the time of a step and the last loss. `step` returns its loss on the device, and only reading that waits for the device."""

    def seconds_per_step(count):
        started = time.perf_counter()
        for _ in range(count):
            loss = step()
        loss = float(loss)
        return (time.perf_counter() - started) / count, loss

    wait_for_turn()
    settled, count = time.perf_counter() + SETTLE_SECONDS, 1
    # The first of these rounds may have to allocate memory, so it never decides the number of timed steps.
    while count < 4 or time.perf_counter() < settled:
        estimate, _ = seconds_per_step(count)
        count *= 2
    measured, loss = seconds_per_step(max(3, round(seconds / estimate)))
    return {"stepMs": 1000 * measured, "loss": loss}
