"""Writes selection.json: python selection.py. Folds of random rows, and what deterministic estimators score on them."""
import json
import warnings
from pathlib import Path

import numpy as np
from differential import Draw, Table
from sklearn import set_config
from sklearn.linear_model import Ridge
from sklearn.metrics import get_scorer
from sklearn.model_selection import GroupKFold, KFold, StratifiedKFold, cross_validate
from sklearn.naive_bayes import GaussianNB

warnings.filterwarnings("ignore")
# Without routing, cross_validate weights only the fits, unlike the searches.
set_config(enable_metadata_routing=True)
LABELS = [[0, 1], [5, -1, 3], ["cat", "Bee", "ant"], ["b", "a"]]
OF_CLASSES = {
    "accuracy": "accuracy",
    "balancedAccuracy": "balanced_accuracy",
    "precisionMacro": "precision_macro",
    "recallWeighted": "recall_weighted",
    "f1Micro": "f1_micro",
    "negLogLoss": "neg_log_loss",
}
OF_TWO = {"precision": "precision", "recall": "recall", "f1": "f1", "rocAuc": "roc_auc", "averagePrecision": "average_precision"}
OF_VALUES = {
    "r2": "r2",
    "negMeanSquaredError": "neg_mean_squared_error",
    "negRootMeanSquaredError": "neg_root_mean_squared_error",
    "negMeanAbsoluteError": "neg_mean_absolute_error",
}


def folds_of(maker, *given):
    try:
        return [test.tolist() for _, test in maker.split(np.zeros(len(given[0])), *given)]
    except ValueError as error:
        return str(error).split("\n")[0][:80]


def scores_of(model, x, y, names, **how):
    scoring = {name: get_scorer(theirs).set_score_request(sample_weight=True) for name, theirs in names.items()}
    found = cross_validate(model.set_fit_request(sample_weight=True), x, y, scoring=scoring, return_train_score=True, **how)
    both = {part: {name: found[f"{part}_{name}"].tolist() for name in names} for part in ("test", "train")}
    return both if np.isfinite([each for part in both.values() for each in part.values()]).all() else None


folds = []
for seed in range(40):
    draw = Draw(9000 + seed)
    rows, splits = 4 + draw.below(40), 2 + draw.below(5)
    labels, different = draw.pick(LABELS), 2 + draw.below(12)
    y = [draw.pick(labels) for _ in range(rows)]
    groups = [draw.below(different) for _ in range(rows)]
    found = {
        "KFold": folds_of(KFold(splits), y),
        "StratifiedKFold": folds_of(StratifiedKFold(splits), y),
        "GroupKFold": folds_of(GroupKFold(splits), y, groups),
    }
    folds.append({"splits": splits, "y": y, "groups": groups, "found": found})

scores = []
for seed in range(30):
    table = Table(9500 + seed, plain=True, least=40)
    splits = 2 + seed % 4
    x, how = table.x[: table.rows], {"cv": splits}
    if table.weights is not None:
        how["params"] = {"sample_weight": np.array(table.weights)}
    names = {**OF_CLASSES, **(OF_TWO if max(table.classes) == 1 else {})}
    # scikit-learn does not weight the variance from which it smooths.
    found = {"Ridge": scores_of(Ridge(), x, np.array(table.values), OF_VALUES, **how)}
    if table.weights is None:
        found["GaussianNB"] = scores_of(GaussianNB(var_smoothing=0.01), x, np.array(table.classes), names, **how)
    scores.append({"seed": 9500 + seed, "splits": splits, "found": {name: each for name, each in found.items() if each}})

lines = {"folds": folds, "scores": scores}
text = ",\n".join(f'"{name}":[\n' + ",\n".join(json.dumps(case, separators=(",", ":")) for case in cases) + "\n]" for name, cases in lines.items())
(Path(__file__).parent / "selection.json").write_text("{" + text + "}\n")
