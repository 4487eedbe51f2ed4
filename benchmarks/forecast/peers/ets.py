"""Forecasts one series per request with AutoETS of statsforecast."""
import json
import sys
from importlib.metadata import version

import numpy as np
from statsforecast.models import AutoETS


def forecast(values, horizon, season, level):
    percent = round(100 * level)
    found = AutoETS(season_length=season).forecast(np.array(values, dtype=np.float64), horizon, level=[percent])
    steps = zip(found["mean"], found[f"lo-{percent}"], found[f"hi-{percent}"])
    return [{"forecast": mean, "lower": lower, "upper": upper} for mean, lower, upper in steps]


versions = {"statsforecast": version("statsforecast")}
for line in sys.stdin:
    settings = line.split(maxsplit=2)[2:]
    forecasts = forecast(**json.loads(settings[0])) if settings else []
    print(json.dumps({"seconds_per_iteration": 0, "forecasts": forecasts, "versions": versions}), flush=True)
