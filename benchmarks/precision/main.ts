/** Compares bfloat16 with float32: the time of a step, and the score after training. See README.md. */
import { data, runWorkload, workloads } from 'tutti'
import { type BenchContext, type BenchRow, interleave, mean, relativeSpread, timePerIteration } from '../../dist/experiments/bench/bench.js'
import { findLibrary } from '../../src/nn/runtime/onednn/library.ts'
import { cases, type ModelCase } from '../models/cases.ts'
import { prepareStep } from '../models/training-step.ts'

export const threads = '1 each'

/** The steps for which each workload is trained. */
const trainings = { 'mlp/mnist': 1000, 'resnet-20/cifar10': 300, 'transformer-lm/shakespeare': 300, 'lstm-lm/ptb': 200 } as const

/** Measures the steps of all models, and then the scores. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const library = findLibrary()
  if ('problem' in library || !library.instructions.bfloat16)
    throw new Error(
      'precision: this machine cannot multiply bfloat16 — expected oneDNN and a processor that supports it (see tutti doctor)',
    )
  const keptOr = async (title: string, measure: () => Promise<Omit<BenchRow, 'case' | 'peerName'>>): Promise<BenchRow> => {
    context.log(`precision: ${title}`)
    return context.kept.find((row) => row.case === title) ?? { case: title, peerName: 'float32', ...(await measure()) }
  }
  for (const each of cases.filter(({ isLong }) => !isLong)) yield await keptOr(`a step of ${each.name}`, () => stepTimes(each, context))
  for (const [id, full] of Object.entries(trainings)) {
    const steps = context.quick ? 3 : full
    yield await keptOr(`${id}, ${steps} steps`, () => scores(id, steps, context))
  }
}

async function stepTimes(each: ModelCase, { quick, rounds = quick ? 3 : 9 }: BenchContext): Promise<Omit<BenchRow, 'case' | 'peerName'>> {
  await using rounded = await prepareStep(each, { driver: 'auto', intraOpThreads: 1, precision: 'bfloat16' })
  await using exact = await prepareStep(each, { driver: 'auto', intraOpThreads: 1 })
  const timed = (step: typeof exact) => async () => 1000 * (await timePerIteration(quick ? 1 : each.iterations, () => step.run()))
  return { unit: 'ms/step', ...(await interleave(timed(rounded), timed(exact), rounds)) }
}

async function scores(id: string, steps: number, { quick, signal }: BenchContext): Promise<Omit<BenchRow, 'case' | 'peerName'>> {
  const workload = workloads[id]
  if (workload?.kind !== 'deep') throw new Error(`precision: ${id} is no workload of a network`)
  const rows = await data.load(workload.data, workload.dataOptions)
  const found = { bfloat16: [] as number[], float32: [] as number[] }
  let metric = { name: '', better: '' }
  for (const seed of quick ? [1] : [1, 2, 3]) {
    for (const precision of ['bfloat16', 'float32'] as const) {
      const options = { system: 'solo', seed, until: { steps }, train: { precision, evaluateEvery: steps } }
      const { summary, config } = await runWorkload(id, options, { signal }, rows)
      found[precision].push(summary.finalMetric ?? Number.NaN)
      metric = config.metric
    }
  }
  const ratios = found.bfloat16.map((score, n) => (score / found.float32[n]!) ** (metric.better === 'lower' ? -1 : 1))
  const note = Object.entries(found).map(([name, values]) => `${name}: ${values.map((value) => value.toPrecision(4)).join(', ')}`)
  const means = { ours: mean(found.bfloat16), peer: mean(found.float32) }
  return { unit: metric.name, ...means, ratio: mean(ratios), spread: relativeSpread(ratios), note: note.join('; ') }
}
