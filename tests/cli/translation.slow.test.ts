import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { readLines } from '../../src/data/corpora/read-content.ts'
import { runWorkload, workloadData } from '../../dist/experiments/workloads/run.js'
import type { DeepWorkload } from '../../dist/experiments/workloads/workload.js'
import { metrics, nn, optim, workloads } from '../../dist/index.js'
import { whereIs } from '../../dist/data/registry/load.js'

const { found, paths } = await whereIs('multi30k')

it.skipIf(!found)('records the BLEU score of the translations that it saves', async () => {
  const out = mkdtempSync(join(tmpdir(), 'tutti-translation-'))
  const size = { sourceSteps: 13, targetSteps: 13, layers: 1, width: 32 }
  const workload: DeepWorkload = {
    ...(workloads['transformer-seq2seq/multi30k'] as DeepWorkload),
    model: ({ vocabulary = [], classes = [] }) =>
      nn.transformerSeq2seq({ ...size, sourceVocabulary: vocabulary.length, targetVocabulary: classes.length }),
  }
  const rows = await workloadData(workload, 64, { testRows: 8, length: 12 })
  const train = { globalBatchSize: 8, optimizer: optim.adam({ learningRate: 0.01 }), schedule: { kind: 'constant' } } as const
  const { summary } = await runWorkload(workload, { out, workers: 2, until: { epochs: 8 }, train }, {}, rows)
  const lines = readFileSync(join(out, 'translations.txt'), 'utf8').split('\n').slice(0, -1)
  const references = (await readLines(paths.find((path) => path!.includes('val.de'))!, {})).slice(0, 8)
  expect(summary.bleu).toBe(metrics.bleuScore(references, lines, { lowercase: true }))
  expect(summary.bleu).toBeGreaterThan(0)
})
