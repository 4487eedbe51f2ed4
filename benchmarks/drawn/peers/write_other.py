"""Writes drawn series, baskets or edges as CSV: write_other.py SHAPE_AS_JSON FOLDER."""
import json
import sys

import numpy as np
import polars as pl

shape, folder = json.loads(sys.argv[1]), sys.argv[2]
random = np.random.default_rng(shape['seed'])
count, size = shape['count'], shape['size']


def popular(below, length):
    """Numbers of which a few are frequent, and most are rare."""
    return (below * random.random(length) ** 2).astype(int)


def series():
    """Monthly values with a trend, a season and noise. The last year is kept apart."""
    months = np.arange(size + 12)
    level, trend, swing, phase = (random.uniform(*ends, (count, 1)) for ends in [(50, 500), (0, 0.01), (0, 0.3), (0, 12)])
    season = 1 + swing * np.sin(2 * np.pi * (months + phase) / 12)
    values = level * (1 + trend * months) * season * random.normal(1, 0.05, (count, len(months)))
    days = (np.datetime64('2000-01') + months.astype('timedelta64[M]')).astype('datetime64[D]')
    shops = np.repeat([f'shop {at}' for at in range(count)], len(months))
    rows = pl.DataFrame({'shop': shops, 'month': np.tile(days, count), 'y': values.ravel().round(2)})
    is_past = np.tile(months < size, count)
    rows.filter(~is_past).write_csv(f'{folder}/future.csv')
    return rows.filter(is_past)


def baskets():
    """Each basket has random items, and most of one bundle."""
    bundles = popular(size, (50, 4))
    items = np.hstack([popular(size, (count, 6)), bundles[popular(50, count)]])
    rows = pl.DataFrame({'basket': np.repeat(np.arange(count), 10), 'item': items.ravel()}).filter(random.random(10 * count) < 0.8)
    return rows.unique(maintain_order=True).with_columns(pl.format('item {}', 'item').alias('item'))


def edges():
    """Most edges stay within a community of 50 nodes."""
    source = random.integers(count, size=count * size // 2)
    near = source // 50 * 50 + popular(50, len(source))
    target = np.where(random.random(len(source)) < 0.8, near, popular(count, len(source)))
    pairs = pl.DataFrame({'source': np.minimum(source, target), 'target': np.maximum(source, target)})
    return pairs.filter(pl.col('source') != pl.col('target')).unique(maintain_order=True)


{'forecast': series, 'rules': baskets, 'links': edges}[shape['kind']]().write_csv(f'{folder}/rows.csv')
