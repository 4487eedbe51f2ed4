"""One command with Polars and scikit-learn or LightGBM: with_polars.py COMMAND ESTIMATOR FILE OUT [PORT]. It imports only what it needs."""
import json
import pickle
import sys
from importlib import import_module

import numpy as np
import polars as pl

command, estimator, path, out, *port = sys.argv[1:]
CORES = 2

# The module, the class, its options, and whether it needs scaled numbers and one column for each category.
MODELS = {
    'logistic-regression': ('sklearn.linear_model', 'LogisticRegression', {}, True),
    'ridge': ('sklearn.linear_model', 'Ridge', {}, True),
    'lasso': ('sklearn.linear_model', 'Lasso', {'alpha': 0.01}, True),
    'linear-svm': ('sklearn.svm', 'LinearSVC', {}, True),
    'svm': ('sklearn.svm', 'SVC', {}, True),
    'gaussian-nb': ('sklearn.naive_bayes', 'GaussianNB', {}, False),
    'k-neighbors': ('sklearn.neighbors', 'KNeighborsClassifier', {'n_jobs': CORES}, True),
    'decision-tree': ('sklearn.tree', 'DecisionTreeClassifier', {'max_depth': 10}, False),
    'random-forest': ('sklearn.ensemble', 'RandomForestClassifier', {'n_estimators': 30, 'max_depth': 12, 'n_jobs': CORES}, False),
    'hist-gradient-boosting': ('lightgbm', 'LGBMRegressor', {'n_jobs': CORES, 'verbose': -1}, False),
    'k-means': ('sklearn.cluster', 'KMeans', {'n_clusters': 8}, True),
    'gaussian-mixture': ('sklearn.mixture', 'GaussianMixture', {'n_components': 8}, True),
    'isolation-forest': ('sklearn.ensemble', 'IsolationForest', {'n_jobs': CORES}, False),
    'mlp': ('sklearn.neural_network', 'MLPClassifier', {'max_iter': 20}, True),
}
module, name, options, is_scaled = MODELS[estimator]


class Features:
    """Learns from the training rows how to turn a table into numbers."""

    def fit_transform(self, rows):
        self.numbers = [name for name in rows.columns if name.startswith('x')]
        self.kinds = {name: pl.Enum(rows[name].unique().sort()) for name in rows.columns if name.startswith('c')}
        self.words = None
        if 'text' in rows.columns:
            self.words = import_module('sklearn.feature_extraction.text').TfidfVectorizer(dtype=np.float32)
        numbers = self.numbers_of(rows)
        self.centre, self.spread = (numbers.mean(axis=0), numbers.std(axis=0)) if is_scaled else (None, None)
        return self.join(rows, numbers, self.words and self.words.fit_transform(rows['text']))

    def transform(self, rows):
        return self.join(rows, self.numbers_of(rows), self.words and self.words.transform(rows['text']))

    def numbers_of(self, rows):
        return rows.select(self.numbers).cast(pl.Float32).to_numpy(writable=True)

    def join(self, rows, numbers, words):
        codes = [rows[name].cast(kind).to_physical().to_numpy() for name, kind in self.kinds.items()]
        if not is_scaled:
            return np.column_stack([numbers, *codes]) if codes else numbers
        numbers -= self.centre
        numbers /= self.spread
        ones = [np.eye(len(kind.categories), dtype=np.float32)[own] for kind, own in zip(self.kinds.values(), codes, strict=True)]
        dense = np.hstack([numbers, *ones]) if ones else numbers
        return dense if words is None else import_module('scipy.sparse').hstack([dense, words], format='csr')


def print_score(model, x, y):
    print(json.dumps({'r2' if y.dtype.kind == 'f' else 'accuracy': model.score(x, y)}))


def read():
    readers = {'csv': pl.read_csv, 'gz': pl.read_csv, 'parquet': pl.read_parquet, 'jsonl': pl.read_ndjson, 'arrow': pl.read_ipc}
    return readers[path.rsplit('.', 1)[1]](path)


def target_of(rows):
    return (rows['y'].str.slice(6).cast(pl.Int8) if rows['y'].dtype == pl.String else rows['y']).to_numpy()


def fit(rows):
    features, model, background = Features(), getattr(import_module(module), name)(**options), None
    if 'y' in rows.columns:
        y, is_train = target_of(rows), np.random.default_rng(1).random(len(rows)) < 0.8
        x = features.fit_transform(rows.filter(is_train))
        model.fit(x, y[is_train])
        background = x[:100]
        print_score(model, features.transform(rows.filter(~is_train)), y[~is_train])
    else:
        model.fit(features.fit_transform(rows))
    with open(f'{out}/model.pkl', 'wb') as file:
        pickle.dump((features, model, background), file)


def serve(predict):
    import uvicorn
    from fastapi import FastAPI, Request
    from fastapi.responses import JSONResponse

    app = FastAPI()

    @app.post('/predict')
    async def answer(request: Request):
        return JSONResponse(predict(pl.DataFrame(await request.json())).tolist())

    uvicorn.run(app, host='127.0.0.1', port=int(port[0]), log_level='error')


def use(features, model, background):
    def predict(rows):
        return model.predict(features.transform(rows))

    match command:
        case 'evaluate':
            rows = read()
            print_score(model, features.transform(rows), target_of(rows))
        case 'predict':
            pl.DataFrame({'prediction': predict(read())}).write_parquet(f'{out}/polars.parquet')
        case 'explain':
            shap = import_module('shap')
            # Trees are explained against the same number of background rows as in tutti.
            explainer = (shap.LinearExplainer if is_scaled else shap.TreeExplainer)(model, background)
            x = features.transform(read().head(1000))
            values = explainer.shap_values(x, **({} if is_scaled else {'check_additivity': False}))
            pl.DataFrame(values.reshape(len(x), -1)).write_parquet(f'{out}/polars.parquet')
        case 'serve':
            serve(predict)
        case 'many-rows':
            with open(path) as file:
                predict(pl.DataFrame(json.load(file))).tolist()
        case 'one-row':
            with open(path) as file:
                records = json.load(file)
            for call in range(500):
                predict(pl.DataFrame([records[call % len(records)]])).tolist()


if command == 'fit':
    fit(read())
elif command == 'records':
    # This prepares the input of the library and the server for both sides.
    table = read().drop('y', strict=False)
    table.head(500_000 // table.width).write_json(f'{out}/records.json')
else:
    with open(f'{out}/model.pkl', 'rb') as file:
        use(*pickle.load(file))
