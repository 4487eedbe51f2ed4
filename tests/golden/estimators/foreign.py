"""Writes small converted models, some rows, and the answers of the original models to foreign.json."""
import base64
import json
from pathlib import Path

import numpy as np
import onnxmltools
from lightgbm import LGBMClassifier
from onnxmltools.convert.common.data_types import FloatTensorType
from skl2onnx import to_onnx
from sklearn.decomposition import PCA
from sklearn.preprocessing import StandardScaler
from sklearn.svm import SVC, LinearSVC
from xgboost import XGBRegressor

x = np.random.default_rng(0).normal(size=(30, 3)).round(2).astype(np.float32)
y = (x[:, 0] > 0).astype(int)
gaps = x.copy()
gaps[::3, 0] = np.nan
cases = {}
for model, convert in [
    (PCA(2), None),
    (StandardScaler(), None),
    (SVC(), None),
    (LinearSVC(), None),
    (LGBMClassifier(n_estimators=2, min_child_samples=5, verbose=-1, n_jobs=1), onnxmltools.convert_lightgbm),
    (XGBRegressor(n_estimators=2, max_depth=2, n_jobs=1), onnxmltools.convert_xgboost),
]:
    rows = gaps if convert else x
    model.fit(rows, y)
    file = convert(model, initial_types=[("x", FloatTensorType([None, 3]))]) if convert else to_onnx(model, x[:1])
    answers = model.predict(rows) if hasattr(model, "predict") else model.transform(rows)
    if hasattr(model, "predict_proba"):
        answers = np.c_[answers, model.predict_proba(rows).max(1)]
    cases[type(model).__name__] = dict(
        file=base64.b64encode(file.SerializeToString()).decode(),
        csv="a,b,c\n" + "\n".join(",".join(map(str, row)).replace("nan", "") for row in rows[:6]),
        answers=answers[:6].astype(float).round(6).flatten().tolist(),
    )
Path(__file__).with_suffix(".json").write_text(json.dumps(cases) + "\n")
