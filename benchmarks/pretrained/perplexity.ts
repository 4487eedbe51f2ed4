/** The perplexity of SmolLM2 on held-out answers, before and after it has learned a few pairs with adapters. */
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { data, loadPretrained, optim, train } from 'tutti'
import type { BenchRow } from '../../dist/experiments/bench/bench.js'
import { type Bench, dataFile, install, numbersOf, smolLm2 } from './sides.ts'

const recipe = { rank: 8, batchSize: 4, learningRate: 1e-3 }

type Pair = Readonly<Record<'prompt' | 'completion', string>>

/** Evenly spaced lines, because neighbouring lines have the same prompt. */
function pairsOf(file: string, count: number): Pair[] {
  const lines = readFileSync(file, 'utf8').trim().split('\n')
  return Array.from({ length: count }, (_, at) => JSON.parse(lines[Math.floor((at * lines.length) / count)]!) as Pair)
}

export async function* perplexityRows(bench: Bench): AsyncGenerator<BenchRow> {
  const [trainFile, testFile] = ['train', 'test'].map((part) => dataFile(bench, `restaurant-pairs/${part}.jsonl`))
  if (trainFile === undefined || testFile === undefined) return
  const steps = bench.quick ? 1 : 16
  const [known, test] = [pairsOf(trainFile, steps * recipe.batchSize), pairsOf(testFile, bench.quick ? 4 : 205)]
  const titles = ['before training', `after step ${steps}`].map((when) => `perplexity of SmolLM2 on ${test.length} answers, ${when}`)
  const kept = bench.kept.filter((row) => titles.includes(row.case))
  if (kept.length === titles.length) return yield* kept

  bench.log('pretrained: perplexity of SmolLM2')
  const job = JSON.stringify({ model: smolLm2, known, test, ...recipe })
  const theirs = bench.hasPeer ? await numbersOf(bench, ['peers/perplexity.py', job]) : {}
  const spec = {
    model: (await loadPretrained(`hf:${smolLm2}`, { signal: bench.signal })).adapt({ rank: recipe.rank }),
    data: data.fromRecords(known),
    validation: data.fromRecords(test),
    metric: 'perplexity',
    globalBatchSize: recipe.batchSize,
    intraOpThreads: availableParallelism(),
  } as const
  // A step at a vanishing rate scores the model as it is.
  const runs = { before: [1, 1e-20], after: [steps, recipe.learningRate] } as const
  for (const [at, [when, [last, learningRate]]] of Object.entries(runs).entries()) {
    const optimizer = optim.adamW({ learningRate, weightDecay: 0 })
    const { final } = await train({ ...spec, optimizer, until: { steps: last } }, { signal: bench.signal })
    const [ours, peer = null] = [final['validationPerplexity']!, theirs[when]]
    const against = { peer, peerName: 'PyTorch', ratio: peer && peer / ours, ...(peer === null && { note: install }) }
    yield { case: titles[at]!, unit: 'perplexity', ours, ...against, spread: 0 }
  }
}
