import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { tutti } from './run-command.ts'
import { LinearRegression, LogisticRegression, Pipeline, StandardScaler } from '../../dist/estimators/index.js'

const home = mkdtempSync(join(tmpdir(), 'tutti-predict-'))
const rows = Array.from({ length: 120 }, (_, i) => ({ seen: 1.7e9 + i, other: (i * 37) % 11 }))
const x = rows.map(({ seen, other }) => [seen, other])
const late = rows.map((_, i) => (i < 60 ? 'no' : 'yes'))
const after = rows.map(({ other }, i) => 2 * i + other)
const how = { fabric: 'virtual' } as const
const table = join(home, 'rows.csv')
writeFileSync(table, `seen,other\n${x.join('\n')}\n`)

test.each(['onnx', 'safetensors'])(
  'tutti predict distinguishes timestamps one second apart, with an estimator saved as %s',
  async (ending) => {
    const path = join(home, `model.${ending}`)
    const ask = async (): Promise<string[]> => (await tutti('predict', path, table)).stdout.trim().split('\n')
    const models = [
      await new LinearRegression().fit(x, after, how),
      await new Pipeline([new StandardScaler(), new LinearRegression()]).fit(rows, after, how),
    ]
    for (const model of models) {
      model.save(path)
      for (const [i, value] of (await ask()).entries()) expect(Number(value)).toBeCloseTo(after[i]!, 3)
    }
    const classifier = await new LogisticRegression({ C: 1e6 }).fit(x, late, how)
    classifier.save(path)
    expect((await ask()).map((line) => line.split(',')[0])).toEqual(late)
  },
)
