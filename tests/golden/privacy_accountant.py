"""Writes privacy-accountant.json: the epsilons of Opacus's RDPAccountant, and the noise that it chooses for a target.

Run it with `pip install opacus` and `python tests/golden/privacy_accountant.py`.
"""

import json
import pathlib
import warnings

import opacus
from opacus.accountants import RDPAccountant
from opacus.accountants.utils import get_noise_multiplier

warnings.simplefilter("ignore")


def spent(noise, rate, steps, delta):
    accountant = RDPAccountant()
    for _ in range(steps):
        accountant.step(noise_multiplier=noise, sample_rate=rate)
    return {"noise": noise, "sampleRate": rate, "steps": steps, "delta": delta, "epsilon": float(accountant.get_epsilon(delta))}


def together(runs, delta):
    accountant = RDPAccountant()
    accountant.history = list(runs)
    named = [{"noise": noise, "sampleRate": rate, "steps": steps} for noise, rate, steps in runs]
    return {"runs": named, "delta": delta, "epsilon": float(accountant.get_epsilon(delta))}


def chosen(epsilon, rate, steps, delta):
    noise = get_noise_multiplier(
        target_epsilon=epsilon, target_delta=delta, sample_rate=rate, steps=steps, accountant="rdp", epsilon_tolerance=1e-5
    )
    return {"epsilon": epsilon, "sampleRate": rate, "steps": steps, "delta": delta, "noise": noise}


runs = [(0.01, 10_000, 1e-5), (0.0001, 1, 1e-9), (0.05, 100, 1e-5), (0.5, 6, 1e-5), (1, 20, 1e-3)]
golden = {
    "opacus": opacus.__version__,
    "spent": [spent(noise, *run) for noise in [0.3, 0.7, 1.1, 4, 30] for run in runs],
    "together": [together([(0.69, 0.001, 10_000), (10, 1, 1)], 1e-5), together([(1.1, 0.02, 500), (4, 0.1, 30), (0.9, 0.005, 2000)], 1e-6)],
    "chosen": [chosen(*case) for case in [(1, 0.01, 1000, 1e-5), (8, 0.05, 100, 1e-6), (3, 0.5, 6, 1e-5)]],
}
pathlib.Path(__file__).with_name("privacy-accountant.json").write_text(json.dumps(golden, indent=2) + "\n")
