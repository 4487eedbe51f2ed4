"""Does what `tutti fit --no-refit` does: reads a table, holds out a fifth, fits a model and scores it.

fit.py logistic-regression|hist-gradient-boosting PATH THREADS
fit.py parquet CSV PARQUET
"""
import json
import sys
from importlib.metadata import version

import pandas as pd

what, path, last = sys.argv[1:]
if path.endswith(".csv"):
    table = pd.read_csv(path, dtype={f"x{i}": "float32" for i in range(20)})
else:
    table = pd.read_parquet(path)
if what == "parquet":
    table.to_parquet(last)
    print(json.dumps({name: version(name) for name in ["scikit-learn", "lightgbm", "pandas", "pyarrow"]}))
    sys.exit()

from sklearn.model_selection import train_test_split
from threadpoolctl import threadpool_limits

y = table.pop("y").to_numpy()
x, x_test, y, y_test = train_test_split(table, y, test_size=0.2, stratify=y, random_state=1)
del table
if what == "logistic-regression":
    from sklearn.linear_model import LogisticRegression
    from sklearn.pipeline import make_pipeline
    from sklearn.preprocessing import StandardScaler

    model = make_pipeline(StandardScaler(copy=False), LogisticRegression())
else:
    from lightgbm import LGBMClassifier

    model = LGBMClassifier(n_estimators=20, n_jobs=int(last), verbose=-1)
with threadpool_limits(int(last)):
    print(json.dumps({"accuracy": model.fit(x, y).score(x_test, y_test)}))
