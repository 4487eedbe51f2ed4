"""The results of scikit-learn's TargetEncoder and of its analyzers of characters.

    python3 encoders.py > encoders.json        (scikit-learn 1.9.1)
"""
import json

import numpy as np
from sklearn.feature_extraction.text import CountVectorizer
from sklearn.model_selection import KFold, StratifiedKFold
from sklearn.preprocessing import TargetEncoder

random = np.random.default_rng(1)
rows = [[["a", "b", "c", None][random.integers(4)], int(random.integers(9))] for _ in range(23)]
others = [["new", 2], [None, 99], ["b", 0]]
targets = [random.choice(["yes", "no"], 23), random.choice([-1, 2, 10], 23), random.normal(5, 2, 23).round(2)]


def flat(values):
    return np.ravel(values).round(9).tolist()


encoded = []
for y, folds in zip(targets, [StratifiedKFold(3), StratifiedKFold(3), KFold(3)]):
    for smooth in ["auto", 0, 2.5]:
        encoder = TargetEncoder(smooth=smooth, cv=folds)
        training = flat(encoder.fit_transform(np.array(rows, object), y))
        new = flat(encoder.transform(np.array(others, object)))
        learned = {"encodings": flat(np.concatenate(encoder.encodings_)), "mean": flat(encoder.target_mean_), "type": encoder.target_type_}
        encoded.append({"y": y.tolist(), "smooth": smooth, "training": training, "others": new, "names": list(encoder.get_feature_names_out()), **learned})

texts = ["A  cat\tsat", "我喜欢猫", "हिंदी है", "ok 😀"]
counted = []
for analyzer in ["char", "char_wb"]:
    for sizes in [(1, 2), (4, 5)]:
        vectorizer = CountVectorizer(analyzer=analyzer, ngram_range=sizes)
        counts = flat(vectorizer.fit_transform(texts).toarray())
        counted.append({"options": {"analyzer": analyzer, "ngramRange": sizes}, "terms": list(vectorizer.get_feature_names_out()), "counts": counts})

print(json.dumps({"rows": rows, "others": others, "encoded": encoded, "texts": texts, "counted": counted}))
