"""What scikit-learn's partial_fit learns from three blocks. The first block lacks the first class.

    python3 partial_fit.py > partial-fit.json        (scikit-learn 1.9.1)
"""
import json
import re

import numpy as np
from sklearn.decomposition import PCA, IncrementalPCA
from sklearn.linear_model import LinearRegression, Ridge, SGDClassifier, SGDRegressor
from sklearn.naive_bayes import GaussianNB, MultinomialNB

rng = np.random.default_rng(5)
labels = np.concatenate([rng.integers(1, 3, 20), rng.integers(0, 3, 40)])
x = (rng.poisson(1, (60, 4)) + 2 * np.eye(4)[labels]) / 4
targets = {"three": 4 * labels + 3, "two": np.minimum(labels, 1), "values": np.round(64 * (x @ [1, -2, 0.5, 0] + rng.random(60))) / 64}
weights = rng.integers(1, 5, 60) / 2
blocks = [[0, 20], [20, 27], [27, 60]]
learned = ["coef_", "intercept_", "theta_", "var_", "class_count_", "class_prior_", "feature_log_prob_", "class_log_prior_"]


def camel(name):
    return re.sub(r"_(.)", lambda found: found[1].upper(), name) if isinstance(name, str) else name


def case(kind, target, after_fit=False, **options):
    model, y = kind(**options), targets.get(target)
    rows = lambda a, b: {"X": x[a:b]} if y is None else {"X": x[a:b], "y": y[a:b], "sample_weight": weights[a:b]}
    classes = {"classes": np.unique(y)} if target in ("two", "three") else {}
    # Where scikit-learn has no partial_fit, the blocks must give what fit gives.
    if after_fit or not hasattr(model, "partial_fit"):
        model.fit(**rows(0, 60))
    for a, b in blocks if hasattr(model, "partial_fit") else []:
        model.partial_fit(**rows(a, b), **classes)
    names = learned if target else ["components_", "explained_variance_", "mean_"]
    expected = {camel(name): np.ravel(getattr(model, name)).tolist() for name in names if hasattr(model, name)}
    options = {camel(name): camel(value) for name, value in options.items()}
    return {"name": kind.__name__, "target": target, "afterFit": after_fit, "options": options, "expected": expected}


sgd = {"shuffle": False, "alpha": 0.03, "max_iter": 2, "tol": None}
cases = [
    case(SGDClassifier, "two", **sgd, class_weight={0: 3, 1: 0.5}),
    case(SGDClassifier, "three", **sgd, loss="log_loss", class_weight={7: 2}),
    case(SGDClassifier, "three", **sgd, penalty="elasticnet"),
    # With average, the classifier of scikit-learn loses its last intercept between calls.
    case(SGDClassifier, "three", True, **sgd, average=True, fit_intercept=False),
    case(SGDRegressor, "values", **sgd, average=24),
    case(SGDRegressor, "values", True, **sgd, loss="huber"),
    case(GaussianNB, "three", var_smoothing=0.1),
    case(GaussianNB, "three", True, priors=[0.5, 0.25, 0.25]),
    case(MultinomialNB, "three", alpha=0.5),
    case(MultinomialNB, "three", True, fit_prior=False),
    case(IncrementalPCA, None, n_components=2),
    case(IncrementalPCA, None, True, n_components=2),
    case(LinearRegression, "values"),
    case(Ridge, "values", alpha=2, fit_intercept=False),
    case(PCA, None, n_components=3),
]
print(json.dumps({"x": x, "targets": targets, "weights": weights, "blocks": blocks, "cases": cases}, default=np.ndarray.tolist))
