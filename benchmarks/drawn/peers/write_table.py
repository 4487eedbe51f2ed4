"""Writes a drawn table: write_table.py TABLE_AS_JSON FILE. The rows form eight loose clusters, and up to 30 columns decide the target."""
import gzip
import json
import sys

import numpy as np
import polars as pl

table, path = json.loads(sys.argv[1]), sys.argv[2]
random = np.random.default_rng(table['seed'])
rows, width = table['rows'], table['numbers']
outputs = table.get('classes') or 1

centres = random.normal(size=(8, width))
numbers = (centres[random.integers(8, size=rows)] + random.normal(size=(rows, width))).round(4)
deciding = min(width, 30)
scores = numbers[:, :deciding] @ random.normal(size=(deciding, outputs)) / deciding**0.5
columns = {f'x{at}': numbers[:, at] for at in range(width)}

for at in range(table['categories']):
    count = int(3 * 20 ** random.random())
    codes = random.integers(count, size=rows)
    scores += 0.3 * random.normal(size=(count, outputs))[codes]
    columns[f'c{at}'] = pl.Series([f'kind {code}' for code in range(count)]).gather(codes)

if table['texts']:
    syllables = 'ba de fi go ku la me ni po ru'.split()
    words = np.array([''.join(syllables[int(digit)] for digit in str(code + 10)) for code in range(5000)])
    # A few words are frequent, and most are rare.
    codes = (5000 ** random.random((rows, 12))).astype(int)
    scores += 0.3 * random.normal(size=(5000, outputs))[codes].sum(axis=1)
    columns['text'] = [' '.join(row) for row in words[codes]]

scores += 0.5 * random.normal(size=scores.shape)
if table.get('classes'):
    columns['y'] = pl.Series([f'class {code}' for code in range(outputs)]).gather((scores - scores.mean(axis=0)).argmax(axis=1))
elif 'classes' in table:
    columns['y'] = scores[:, 0].round(4)

frame = pl.DataFrame(columns)
if path.endswith('.gz'):
    with gzip.open(path, 'wb', compresslevel=6) as file:
        file.write(frame.write_csv().encode())
else:
    writers = {'csv': frame.write_csv, 'parquet': frame.write_parquet, 'jsonl': frame.write_ndjson, 'arrow': frame.write_ipc}
    writers[table['format']](path)
