"""
One worker of a distributed fit: hosts.py LightGBM|XGBoost TABLE TREES RANK ADDRESS,ADDRESS PORT. It reads its parts of the table, trains on
80 % of them, and scores the rest. `hosts.py table FOLDER ROWS` writes the table.
"""
import json
import sys
import time
from pathlib import Path

import numpy as np
import pyarrow as pa
import pyarrow.parquet as pq

PARTS, WIDTH = 16, 28


def write_table(folder, rows):
    random = np.random.default_rng(1)
    for part in range(PARTS):
        x = random.standard_normal((WIDTH, rows // PARTS), dtype=np.float32)
        score = x[0] * x[1] + np.sin(2 * x[2]) + np.abs(x[3]) - 0.8 + np.linspace(0.8, 0.1, 12) @ x[4:16]
        label = (score > random.logistic(size=len(score))).astype(np.int32)
        columns = {f"x{at}": values for at, values in enumerate(x)}
        pq.write_table(pa.table({**columns, "label": label}), f"{folder}/part-{part:02}.parquet", use_dictionary=False)


def with_lightgbm(x, y, trees, rank, addresses, port):
    import lightgbm

    machines = ",".join(f"{address}:{port}" for address in addresses)
    network = dict(tree_learner="data", machines=machines, num_machines=len(addresses), local_listen_port=port, pre_partition=True)
    options = dict(objective="binary", num_leaves=31, learning_rate=0.1, max_bin=255, num_threads=1, verbose=-1, **network)
    start = time.perf_counter()
    model = lightgbm.train(options, lightgbm.Dataset(x, y), trees)
    return model.predict, time.perf_counter() - start


def with_xgboost(x, y, trees, rank, addresses, port):
    import xgboost
    from xgboost.tracker import RabitTracker

    if rank == 0:
        tracker = RabitTracker(n_workers=len(addresses), host_ip=addresses[0], port=port)
        tracker.start()
    shape = dict(grow_policy="lossguide", max_leaves=31, max_depth=0, max_bin=255, reg_lambda=0)
    options = dict(objective="binary:logistic", learning_rate=0.1, nthread=1, **shape)
    with xgboost.collective.CommunicatorContext(dmlc_tracker_uri=addresses[0], dmlc_tracker_port=port, dmlc_retry=10):
        start = time.perf_counter()
        model = xgboost.train(options, xgboost.QuantileDMatrix(x, y, max_bin=255, nthread=1), trees)
        seconds = time.perf_counter() - start
    if rank == 0:
        tracker.wait_for()
    return model.inplace_predict, seconds


def fit(train, folder, trees, rank, addresses, port):
    table = pq.read_table(sorted(map(str, Path(folder).glob("*.parquet")))[rank :: len(addresses)])
    x = np.column_stack([column.to_numpy() for column in table.columns[:WIDTH]])
    y = table["label"].to_numpy()
    end = len(y) * 4 // 5
    predict, seconds = train(x[:end], y[:end], trees, rank, addresses, port)
    print(json.dumps({"trainSeconds": seconds, "accuracy": float(((predict(x[end:]) > 0.5) == y[end:]).mean())}))


if sys.argv[1] == "table":
    write_table(sys.argv[2], int(sys.argv[3]))
else:
    library, folder, trees, rank, addresses, port = sys.argv[1:]
    fit({"LightGBM": with_lightgbm, "XGBoost": with_xgboost}[library], folder, int(trees), int(rank), addresses.split(","), int(port))
