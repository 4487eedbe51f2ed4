import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { readLines } from '../../src/data/corpora/read-content.ts'
import { runWorkload, workloadData } from '../../dist/experiments/workloads/run.js'
import { data, metrics, workloads } from '../../dist/index.js'
import { slow } from '../slow.ts'

const { found, paths } = await data.whereIs('multi30k')

it.skipIf(!found)('records the BLEU score of the translations that it saves', slow, async () => {
  const out = mkdtempSync(join(tmpdir(), 'tutti-translation-'))
  const workload = workloads['transformer-seq2seq/multi30k']!
  const rows = await workloadData(workload, 64, { testRows: 8 })
  const train = { globalBatchSize: 8, schedule: { kind: 'constant' } } as const
  const { summary } = await runWorkload(workload, { out, workers: 2, until: { epochs: 8 }, train }, {}, rows)
  const lines = readFileSync(join(out, 'translations.txt'), 'utf8').split('\n').slice(0, -1)
  const references = (await readLines(paths.find((path) => path!.includes('val.de'))!, {})).slice(0, 8)
  expect(summary.bleu).toBe(metrics.bleuScore(references, lines, { lowercase: true }))
  expect(summary.bleu).toBeGreaterThan(0)
})
