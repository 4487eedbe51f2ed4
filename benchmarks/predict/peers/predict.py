"""Predicts one row per call: predict.py TABLE, then `run CALLS {"model": …}` on standard input. Each model is fitted at its first request."""
import functools
import json
import sys
import time
import warnings

import numpy as np
import pandas as pd
import sklearn
import torch
from sklearn.compose import make_column_transformer
from sklearn.ensemble import HistGradientBoostingClassifier, RandomForestClassifier
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression
from sklearn.neural_network import MLPClassifier
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, OrdinalEncoder, StandardScaler

warnings.simplefilter("ignore")
torch.set_num_threads(1)
with open(sys.argv[1]) as file:
    table = json.load(file)
arrays, objects, labels = np.array(table["arrays"]), table["objects"], table["labels"]
frame = pd.DataFrame(objects)
numbers = list(frame.select_dtypes("number"))
texts = [name for name in frame if name not in numbers]
estimators = {
    "forest": RandomForestClassifier,
    "boosting": HistGradientBoostingClassifier,
    "linear": LogisticRegression,
    "perceptron": lambda: MLPClassifier(max_iter=5),
}


def preprocessing(model):
    """The steps that `auto` chooses in tutti."""
    if model in ("forest", "boosting"):
        return make_column_transformer(("passthrough", numbers), (OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=-1), texts))
    scaled = make_pipeline(SimpleImputer(), StandardScaler())
    return make_column_transformer((scaled, numbers), (OneHotEncoder(handle_unknown="ignore", sparse_output=False), texts))


def network(sizes):
    """The time does not depend on the weights, so the network is not trained."""
    layers = [layer for pair in zip(sizes, sizes[1:]) for layer in (torch.nn.Linear(*pair), torch.nn.ReLU())]
    return torch.nn.Sequential(*layers[:-1], torch.nn.Softmax(1)).eval()


@functools.cache
def predictor(request):
    settings = json.loads(request)
    model, raw = settings["model"], settings.get("raw")
    if model != "network":
        if raw:
            pipeline = make_pipeline(preprocessing(model), estimators[model]()).fit(frame, labels)
            return lambda row: pipeline.predict_proba(pd.DataFrame([objects[row]]))
        fitted = estimators[model]().fit(arrays, labels)
        return lambda row: fitted.predict_proba(arrays[row : row + 1])
    if raw:
        steps = preprocessing(model).fit(frame)
        net = network([len(steps.get_feature_names_out()), *settings["hidden"], 2])
        return lambda row: net(torch.from_numpy(steps.transform(pd.DataFrame([objects[row]]))).float())
    rows = np.resize(arrays, (len(arrays), settings.get("width", arrays.shape[1]))).astype("float32")
    net = network([rows.shape[1], *settings["hidden"], 2])
    return lambda row: net(torch.from_numpy(rows[row : row + 1]))


versions = {"scikit-learn": sklearn.__version__, "pandas": pd.__version__, "torch": torch.__version__}
done = 0
for line in sys.stdin:
    _, calls, *request = line.split(maxsplit=2)
    calls, predict = int(calls), predictor(request[0] if request else '{"model": "linear"}')
    with torch.inference_mode():
        start = time.perf_counter()
        for row in range(done, done + calls):
            predict(row % len(labels))
        seconds = time.perf_counter() - start
    done += calls
    print(json.dumps({"seconds_per_iteration": seconds / calls, "versions": versions}), flush=True)
