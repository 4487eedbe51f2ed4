"""One whole job with pandas and scikit-learn or LightGBM: with_pandas.py JOB TABLE_AS_JSON OUT. Each job imports only what it needs."""
import json
import sys

import joblib
import numpy as np
import pandas as pd

job, table, out = sys.argv[1], json.loads(sys.argv[2]), sys.argv[3]
CORES = 2


def read():
    path = table['path']
    rows = pd.read_csv(path, engine='pyarrow') if path.endswith('.csv') else pd.read_parquet(path)
    for name in table['dates']:
        times = pd.to_datetime(rows.pop(name)).dt
        rows[f'{name}_month'], rows[f'{name}_hour'] = times.month, times.hour
        rows[f'{name}_weekday'] = times.weekday.astype('category')
    is_yes = (rows.pop(table['target']) == 'yes').to_numpy()
    return rows.astype({name: 'category' for name in table['categories']}), is_yes


def model_for(rows):
    if job == 'boosting':
        from lightgbm import LGBMClassifier
        return LGBMClassifier(n_jobs=CORES, verbose=-1)
    from sklearn.compose import make_column_transformer
    from sklearn.pipeline import make_pipeline
    from sklearn.preprocessing import OneHotEncoder, OrdinalEncoder, StandardScaler
    categories = list(rows.select_dtypes('category'))
    if job == 'forest':
        from sklearn.ensemble import RandomForestClassifier
        codes = OrdinalEncoder(handle_unknown='use_encoded_value', unknown_value=-1)
        columns = make_column_transformer((codes, categories), remainder='passthrough')
        return make_pipeline(columns, RandomForestClassifier(20, max_depth=10, n_jobs=CORES))
    from sklearn.feature_extraction.text import TfidfVectorizer
    from sklearn.linear_model import LogisticRegression
    texts = [(TfidfVectorizer(), name) for name in table['texts']]
    columns = make_column_transformer((OneHotEncoder(handle_unknown='ignore'), categories), *texts, remainder=StandardScaler())
    return make_pipeline(columns, LogisticRegression())


x, y = read()
if job == 'predict':
    chance = joblib.load(f'{out}/boosting.pkl').predict_proba(x, num_threads=CORES)[:, 1]
    pd.DataFrame({'class': chance > 0.5, 'probability': chance}).to_parquet(f'{out}/pandas.parquet')
else:
    is_train = np.random.default_rng(1).random(len(y)) < 0.8
    model = model_for(x).fit(x[is_train], y[is_train])
    joblib.dump(model, f'{out}/{job}.pkl')
    print(json.dumps({'accuracy': model.score(x[~is_train], y[~is_train])}))
