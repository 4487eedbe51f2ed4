"""skrub's default pipeline or FLAML on a file: mixed.py skrub|flaml SECONDS CORES, then `run 1 JOB` on standard input.

The first request has no job, and only loads the libraries. Each later one answers with the accuracy or R² on the test rows of its job.
"""
import json
import sys
import time
import warnings
from importlib.metadata import version

import numpy as np
import pandas as pd
import skrub
from sklearn.metrics import accuracy_score, r2_score

warnings.simplefilter("ignore")
peer, seconds, cores = sys.argv[1], float(sys.argv[2]), int(sys.argv[3])
if peer == "flaml":
    from flaml import AutoML


def read(job):
    table = pd.read_json(job["path"]) if job["path"].endswith(".json") else pd.read_csv(job["path"], encoding_errors="replace")
    table = table.dropna(subset=job["target"]).drop(columns=job["ignore"])
    if len(table) != len(job["train"]) + len(job["test"]):
        raise ValueError(f"pandas and tutti read different rows of {job['path']}")
    y = table.pop(job["target"])
    # LightGBM refuses some characters in the names of columns.
    return table.set_axis([f"column{at}" for at in range(table.shape[1])], axis=1), y


def fit(x, y, has_classes, seed):
    """Returns the function that predicts."""
    task = "classification" if has_classes else "regression"
    if peer == "skrub":
        np.random.seed(seed)
        return skrub.tabular_pipeline(task).fit(x, y).predict
    # FLAML derives the parts of dates, but does not find dates or numbers in text.
    cleaner = skrub.Cleaner(parse_numbers=True, cast_to_str=True)
    search = AutoML(task=task, metric="accuracy" if has_classes else "r2", time_budget=seconds, n_jobs=cores, seed=seed, verbose=0)
    search.fit(cleaner.fit_transform(x), y)
    return lambda rows: search.predict(cleaner.transform(rows))


def measure(job):
    x, y = read(job)
    train, test, has_classes = job["train"], job["test"], job["task"] == "classes"
    start = time.perf_counter()
    try:
        predict = fit(x.iloc[train].reset_index(drop=True), y.iloc[train].reset_index(drop=True), has_classes, job["seed"])
    except Exception:
        # FLAML fails if the only column is a text that differs in every row. The benchmark reports that, and continues.
        return 0, None
    took = time.perf_counter() - start
    return took, (accuracy_score if has_classes else r2_score)(y.iloc[test], predict(x.iloc[test].reset_index(drop=True)))


packages = ["scikit-learn", "skrub", *(["FLAML", "lightgbm", "xgboost"] if peer == "flaml" else [])]
for line in sys.stdin:
    words = line.split(" ", 2)
    took, score = measure(json.loads(words[2])) if len(words) > 2 else (0, None)
    print(json.dumps({"seconds_per_iteration": took, "score": score, "versions": {name: version(name) for name in packages}}), flush=True)
