import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tutti } from './run-command.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-clusters-'))
const file = join(folder, 'places.csv')
const dense = Array.from({ length: 100 }, (_, row) => `${(row < 60 ? 0 : 100) + (row % 5)},${(row < 60 ? 0 : 100) + (row % 7)}`)
writeFileSync(file, ['x,y', ...dense, '10,45', ''].join('\n'))

it.each([
  ['dbscan', [], /^cluster 0 {2}60 rows\ncluster 1 {2}40 rows\nnoise {2}1 rows?$/m, [60, 40, 1]],
  ['gaussian-mixture', ['--set', 'n-components=2'], /^cluster \d {2}61 rows\ncluster \d {2}40 rows\n\nBIC -?\d/m, [61, 40]],
  ['agglomerative', [], /^cluster \d {2}61 rows\ncluster \d {2}40 rows$/m, [61, 40]],
])('tutti fit prints the clusters of %s, and tutti predict finds them again', async (id, options, printed, sizes) => {
  const out = join(folder, id)
  expect((await tutti('fit', '--estimator', id, ...options, '--data', file, '--out', out)).stdout).toMatch(printed)
  const predicted = (await tutti('predict', out, file)).stdout.split('\n').filter((line) => /^-?\d/.test(line))
  expect([...new Set(predicted)].map((cluster) => predicted.filter((other) => other === cluster).length)).toEqual(sizes)
})
