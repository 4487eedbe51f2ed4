"""Fits trees of 31 leaves: boosting.py PEER CLASSES ROWS THREADS FEATURES.f32 TARGET.f32, then `run ROUNDS` on standard input."""
import importlib
import json
import sys
import time

import numpy as np

peer = sys.argv[1]
classes, rows, threads = map(int, sys.argv[2:5])
x = np.fromfile(sys.argv[5], dtype=np.float32).reshape(rows, -1)
y = np.fromfile(sys.argv[6], dtype=np.float32).astype(np.int32 if classes else np.float32)
library = importlib.import_module("sklearn" if peer == "scikit-learn" else peer.lower())


def model_of(rounds):
    if peer == "LightGBM":
        kind = library.LGBMClassifier if classes else library.LGBMRegressor
        return kind(n_estimators=rounds, n_jobs=threads, verbose=-1)
    if peer == "XGBoost":
        kind = library.XGBClassifier if classes else library.XGBRegressor
        return kind(n_estimators=rounds, n_jobs=threads, learning_rate=0.1, grow_policy="lossguide", max_leaves=31, max_depth=0, reg_lambda=0)
    from sklearn.ensemble import HistGradientBoostingClassifier, HistGradientBoostingRegressor

    kind = HistGradientBoostingClassifier if classes else HistGradientBoostingRegressor
    return kind(max_iter=rounds, early_stopping=False)


def loss_of(model, x, y):
    if classes:
        return -np.log(model.predict_proba(x)[np.arange(len(y)), y]).mean()
    return np.square(model.predict(x) - y).mean()


for line in sys.stdin:
    rounds = int(line.split()[1])
    model = model_of(rounds)
    start = time.perf_counter()
    model.fit(x, y)
    seconds = time.perf_counter() - start
    loss = float(loss_of(model, x[:5000], y[:5000]))
    # The idle threads of OpenMP spin for a moment, which would slow the other side.
    time.sleep(0.05)
    print(json.dumps({"seconds_per_iteration": seconds / rounds, "loss": loss, "versions": {peer: library.__version__}}), flush=True)
