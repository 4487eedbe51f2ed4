"""Fits a pipeline of scikit-learn to a CSV file, and serves it with FastAPI. Arguments: the file, the target, the model and the port."""
import json
import sys
from importlib.metadata import version

import pandas as pd
import uvicorn
from fastapi import FastAPI, Request
from fastapi.responses import JSONResponse
from sklearn.compose import make_column_transformer
from sklearn.ensemble import HistGradientBoostingClassifier
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, OrdinalEncoder, StandardScaler

path, target, model, port = sys.argv[1:]
rows = pd.read_csv(path)
labels = rows.pop(target)
numbers = list(rows.select_dtypes("number"))
words = [name for name in rows if name not in numbers]
if model == "logistic-regression":
    scaled = make_pipeline(SimpleImputer(), StandardScaler())
    steps = make_column_transformer((scaled, numbers), (OneHotEncoder(handle_unknown="ignore", sparse_output=False), words))
    pipeline = make_pipeline(steps, LogisticRegression(max_iter=1000))
else:
    codes = OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=-1)
    steps = make_column_transformer((codes, words), remainder="passthrough")
    pipeline = make_pipeline(steps, HistGradientBoostingClassifier(early_stopping=False, categorical_features=list(range(len(words)))))
pipeline.fit(rows, labels)
app = FastAPI()


# Without a pool of threads and without the validation of Pydantic, FastAPI is at its fastest.
@app.post("/predict")
async def predict(request: Request):
    shares = pipeline.predict_proba(pd.DataFrame(await request.json()))
    return JSONResponse([{"class": pipeline.classes_[row.argmax()], "probability": row.max()} for row in shares])


print(json.dumps({name: version(name) for name in ("scikit-learn", "pandas", "fastapi", "uvicorn")}), flush=True)
uvicorn.run(app, host="127.0.0.1", port=int(port), log_level="error")
