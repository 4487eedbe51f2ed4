"""The usual script for forecasts, rules or links: other_jobs.py KIND FILE OUT. It imports only what it needs."""
import json
import sys

import numpy as np
import polars as pl

kind, path, out = sys.argv[1:]


def forecast():
    from statsforecast import StatsForecast
    from statsforecast.models import AutoETS

    rows = pl.read_csv(path, try_parse_dates=True)
    models = StatsForecast([AutoETS(season_length=12, alias='forecast')], freq='1mo', n_jobs=2)
    models.forecast(df=rows, h=12, level=[80], id_col='shop', time_col='month').write_csv(f'{out}/peer.csv')


def rules():
    import pandas as pd
    from mlxtend.frequent_patterns import association_rules, fpgrowth
    from mlxtend.preprocessing import TransactionEncoder

    baskets = pl.read_csv(path).group_by('basket').agg('item')['item'].to_list()
    encoder = TransactionEncoder()
    flags = pd.DataFrame(encoder.fit_transform(baskets), columns=encoder.columns_)
    found = association_rules(fpgrowth(flags, min_support=0.01, use_colnames=True), min_threshold=0.5)
    found.to_csv(f'{out}/peer.csv', index=False)


def links():
    from lightgbm import LGBMClassifier
    from scipy.sparse import csr_array
    from sklearn.metrics import roc_auc_score

    random = np.random.default_rng(1)
    edges = random.permutation(pl.read_csv(path).to_numpy())
    nodes = edges.max() + 1

    def examples(known, hidden):
        """The hidden edges and as many random pairs, described by the known edges."""
        graph = csr_array((np.ones(2 * len(known), np.float32), (known.ravel(), known[:, ::-1].ravel())), shape=(nodes, nodes))
        one, other = np.vstack([hidden, random.integers(nodes, size=hidden.shape)]).T
        degrees, common = graph.sum(axis=1), graph[one] * graph[other]
        paths = ((graph[one] @ graph) * graph[other]).sum(axis=1)
        features = [common.sum(axis=1), common @ (1 / np.log(degrees + 2)), paths, degrees[one], degrees[other]]
        return np.column_stack(features), np.arange(len(one)) < len(hidden)

    test, train = np.split(edges, [len(edges) // 5])
    hidden, known = np.split(train, [len(train) // 5])
    model = LGBMClassifier(n_jobs=2, verbose=-1).fit(*examples(known, hidden))
    x, y = examples(train, test)
    model.booster_.save_model(f'{out}/links.txt')
    print(json.dumps({'score': {'name': 'ROC AUC', 'value': roc_auc_score(y, model.predict_proba(x)[:, 1])}}))


if __name__ == '__main__':
    {'forecast': forecast, 'rules': rules, 'links': links}[kind]()
