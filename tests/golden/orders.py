"""The NDCG of scikit-learn for random queries, and its ROC AUC and average precision for random pairs. Many scores are tied.

    python3 orders.py > orders.json
"""
import json
import random

import sklearn
from sklearn.metrics import average_precision_score, ndcg_score, roc_auc_score

random.seed(1)
grades = [[random.choice([0, 0, 0, 1, 1, 2, 4]) for _ in range(size)] for size in [2, 3, 5, 9, 10, 11, 17, 30]] + [[0, 0, 0], [2, 2]]
scores = [[random.randrange(-3, 4) / 2 + grade for grade in query] for query in grades]


def mean_ndcg(gain, scores, k):
    return sum(ndcg_score([[gain(grade) for grade in own]], [each], k=k) for own, each in zip(grades, scores)) / len(grades)


def by_depth(scores):
    return {f"ndcg{k}": mean_ndcg(lambda grade: 2**grade - 1, scores, k) for k in [10, 5, 3, 1]}


equal = [[0] * len(query) for query in grades]
ranking = {"grades": grades, "scores": scores, "linear": mean_ndcg(float, scores, None), "model": by_depth(scores), "equal": by_depth(equal)}
labels = [1] * 30 + [0] * 25
shares = [(random.randrange(8) + 2 * label) / 10 for label in labels]
model = {"rocAuc": roc_auc_score(labels, shares), "averagePrecision": average_precision_score(labels, shares)}
print(json.dumps({"version": sklearn.__version__, "ranking": ranking, "links": {"labels": labels, "scores": shares, "model": model}}))
