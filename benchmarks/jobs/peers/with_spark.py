"""One whole job with Spark MLlib on the loopback: with_spark.py JOB TABLE_AS_JSON OUT."""
import json
import os
import sys

from pyspark.ml import Pipeline, classification, feature
from pyspark.sql import SparkSession, functions

job, table, out = sys.argv[1], json.loads(sys.argv[2]), sys.argv[3]
os.environ.update(SPARK_LOCAL_IP='127.0.0.1', PYSPARK_PYTHON=sys.executable)
SETTINGS = {
    'spark.driver.memory': '6g',
    'spark.ui.enabled': 'false',
    'spark.driver.host': '127.0.0.1',
    'spark.driver.bindAddress': '127.0.0.1',
    'spark.local.dir': out,
}


def read(session):
    """Returns the rows, and the names of their categories."""
    path, categories = table['path'], list(table['categories'])
    rows = session.read.csv(path, header=True, inferSchema=True) if path.endswith('.csv') else session.read.parquet(path)
    for name in table['dates']:
        parts = {f'{name}_{part}': getattr(functions, part)(name) for part in ('month', 'hour', 'weekday')}
        rows = rows.withColumns(parts).drop(name)
        categories.append(f'{name}_weekday')
    return rows.withColumn('label', (functions.col(table['target']) == 'yes').cast('double')).drop(table['target']), categories


def preparation(rows, categories):
    inputs = [name for name in rows.columns if name not in ['label', *categories, *table['texts']]]
    codes, hot = ([f'{name}_{form}' for name in categories] for form in ('code', 'hot'))
    if categories:
        yield feature.StringIndexer(inputCols=categories, outputCols=codes, handleInvalid='keep')
    if categories and job == 'logistic':
        yield feature.OneHotEncoder(inputCols=codes, outputCols=hot)
    for name in table['texts']:
        # The learner scales each column, so weights for rare words would change nothing.
        yield feature.Tokenizer(inputCol=name, outputCol=f'{name}_words')
        yield feature.CountVectorizer(inputCol=f'{name}_words', outputCol=f'{name}_counts')
        inputs.append(f'{name}_counts')
    yield feature.VectorAssembler(inputCols=inputs + (hot if job == 'logistic' else codes), outputCol='features')


def learner():
    if job == 'logistic':
        return classification.LogisticRegression(tol=1e-4)
    return classification.RandomForestClassifier(numTrees=20, maxDepth=10, maxBins=128)


rows, categories = read(SparkSession.builder.master('local[2]').config(map=SETTINGS).getOrCreate())
train, test = rows.randomSplit([0.8, 0.2], 1)
model = Pipeline(stages=[*preparation(rows, categories), learner()]).fit(train.cache())
model.write().overwrite().save(f'{out}/spark-{job}')
print(json.dumps({'accuracy': model.transform(test).selectExpr('avg(int(label = prediction))').first()[0]}))
