"""Runs the recipe of a workload with three seeds and 80 % of its steps: targets.py ID FOLDER. Without arguments, it lists the ids."""
import json
import math
import sys
import warnings
from pathlib import Path

import numpy as np
from sklearn import cluster, decomposition, ensemble, linear_model, mixture, naive_bayes, neural_network, svm, tree

warnings.filterwarnings("ignore")


def accuracy(model, x, y):
    return model.score(x, y)


def rmse(model, x, y):
    return math.sqrt(np.mean((model.predict(x) - y) ** 2))


def inertia(model, x, y):
    return -model.score(x) / len(x)


def log_likelihood(model, x, y):
    return model.score(x)


def explained(model, x, y):
    centred = x - x.mean(axis=0)
    return np.square(centred @ model.components_.T).sum() / np.square(centred).sum()


def k_means(k, steps):
    return lambda seed: cluster.KMeans(k, n_init=1, max_iter=steps, random_state=seed), inertia


def boosted(depth, rounds):
    return lambda seed: ensemble.AdaBoostClassifier(tree.DecisionTreeClassifier(max_depth=depth), n_estimators=rounds, random_state=seed), accuracy


recipes = {
    "kmeans/mnist": k_means(10, 16),
    "kmeans/blobs": k_means(50, 16),
    "kmeans/blobs-small": k_means(5, 40),
    "kmeans/blobs-wide": k_means(10, 80),
    "kmeans/blobs-genes": k_means(4, 80),
    "gmm/blobs": (lambda seed: mixture.GaussianMixture(5, max_iter=16, tol=0, random_state=seed), log_likelihood),
    "ols/linear": (lambda seed: linear_model.LinearRegression(), rmse),
    "linear/a9a": (lambda seed: linear_model.LogisticRegression(max_iter=80), accuracy),
    # The workload penalises the intercept a hundredth as much as the weights.
    "linear-svm/waveform": (lambda seed: svm.LinearSVC(C=0.01, intercept_scaling=10, random_state=seed), accuracy),
    "svm/mnist": (lambda seed: svm.SVC(C=10, gamma=0.02), accuracy),
    "svm/ringnorm": (lambda seed: svm.SVC(gamma="auto"), accuracy),
    "pca/mnist": (lambda seed: decomposition.PCA(30, random_state=seed), explained),
    "bayes/mnist": (lambda seed: naive_bayes.GaussianNB(var_smoothing=0.1), accuracy),
    "perceptron/waveform": (lambda seed: neural_network.MLPClassifier(max_iter=16, random_state=seed), accuracy),
    "boosting/waveform": boosted(1, 48),
    "boosting/twonorm": boosted(1, 48),
}
# These fits do not depend on the seed.
single = {"ols/linear", "linear/a9a", "svm/mnist", "svm/ringnorm", "bayes/mnist"}

if len(sys.argv) == 1:
    print("\n".join(recipes))
    sys.exit()

name, folder = sys.argv[1], Path(sys.argv[2])
described = json.loads((folder / "rows.json").read_text())


def rows_of(part):
    said = described[part]
    read = lambda what, dtype: np.fromfile(folder / f"{part}-{what}", dtype=dtype)
    y = read("y", np.int32 if said["target"] == "classes" else np.float32) if said.get("target") else None
    if not said["sparse"]:
        return read("x", np.float32).reshape(said["rows"], said["width"]).astype(np.float64), y
    from scipy.sparse import csr_matrix

    return csr_matrix((read("values", np.float32), read("columns", np.int32), read("starts", np.int32)), shape=(said["rows"], said["width"])), y


make, score = recipes[name]
scores = [float(score(make(seed).fit(*rows_of("fit")), *rows_of("test"))) for seed in ([1] if name in single else [1, 2, 3])]
is_lower_better = score in (rmse, inertia)
worst = max(scores) if is_lower_better else min(scores)
unit = 10 ** (math.floor(math.log10(abs(worst))) - 2)
target = (math.ceil if is_lower_better else math.floor)(worst / unit) * unit
print(f"'{name}': {target:.6g}, // {', '.join(f'{each:.5g}' for each in scores)}")
