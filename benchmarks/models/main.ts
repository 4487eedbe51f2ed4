/**
 * A training step of every model against PyTorch, torch.compile and tfjs, with oneDNN and without, on one thread and on two, and the
 * memory that it needs. See README.md.
 */
import type { BenchContext, BenchRow } from '../../src/experiments/bench/bench.ts'
import { mean, median } from '../../src/experiments/bench/bench.ts'
import type { DriverName } from '../../src/nn/runtime/compile.ts'
import { cases, type ModelCase } from './cases.ts'
import { cutRows } from './cut-rows.ts'
import { drivers as allDrivers, suffix } from './drivers.ts'
import { type FastestProduct, fastestProduct, stepFlops } from './fastest-product.ts'
import { imagenetCases } from './imagenet-cases.ts'
import { run as importedRows } from './imported.ts'
import { memoryRows } from './memory-rows.ts'
import { compareParameters, compareWith, startCompiled, startTfjs, startTorch } from './peers.ts'
import { prepareStep } from './training-step.ts'

const only = process.env['TUTTI_BENCH_MODELS']?.split(',')
/** Whether to measure only the steps of the models of `cases.ts`, with the default backend and next to PyTorch. */
const isShort = process.env['TUTTI_BENCH_STEPS_ONLY'] === '1'
const drivers = isShort ? allDrivers.slice(0, 1) : allDrivers
/** The full-size models that `--quick` measures. */
const quickFullSize: readonly string[] = ['mobilenet-v2']
let peerVersions: Readonly<Record<string, string>> = {}

/** Threads that each side uses. */
export const threads = 'as each row says, the same on both sides'

/** The versions of the baselines, available after a run. */
export function versions(): Readonly<Record<string, string>> {
  return peerVersions
}

/** Measures the steps, their memory, the cost of stages, and finally the imported and the full-size models. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const isChosen = ({ name }: ModelCase): boolean => only === undefined || only.includes(name)
  const chosen = cases.filter(isChosen)
  const fullSize = imagenetCases.filter(
    (each) => isChosen(each) && (only !== undefined || !context.quick || quickFullSize.includes(each.name)),
  )
  for (const threadCount of [1, 2]) {
    if (chosen.length === 0) continue
    await using fastest = await fastestProduct(threadCount)
    const rows: BenchRow[] = []
    for (const each of chosen) {
      const own = await stepRows(each, threadCount, fastest, context)
      rows.push(...own)
      yield* own
    }
    for (const driver of drivers) yield geometricMean(rows, threadCount, driver)
  }
  if (isShort) return
  for (const each of chosen) yield* await memoryRows(each, context)
  for (const each of chosen) yield* await cutRows(each, context)
  yield* importedRows(context)
  if (fullSize.length === 0) return
  await using fastest = await fastestProduct(1)
  for (const each of fullSize) {
    yield* await stepRows(each, 1, fastest, context)
    yield* await memoryRows(each, context)
  }
}

async function stepRows(each: ModelCase, threadCount: number, fastest: FastestProduct, context: BenchContext): Promise<BenchRow[]> {
  context.log(`models: ${each.name}, ${threadCount} ${threadCount === 1 ? 'thread' : 'threads'}`)
  const torch = await startTorch(each.name, context, threadCount)
  // Compiling takes up to a minute, so a quick run does it only for models that were chosen by name.
  const compiles = !('missing' in torch) && (only !== undefined || !(context.quick || each.isFullSize))
  const compiled = compiles ? await startCompiled(each.name, context, threadCount) : undefined
  const tfjs = isShort || each.isFullSize || each.isLong || threadCount > 1 ? undefined : await startTfjs(each.name, context)
  const model = each.model()
  const flops = each.batchSize * stepFlops(model.graph)
  try {
    if (each.isFullSize && !('missing' in torch)) await compareParameters(each.name, model.numParameters, torch)
    const rows: BenchRow[] = []
    for (const driver of drivers) {
      await using ours = await prepareStep(each, { driver, intraOpThreads: threadCount })
      const count = context.quick ? 1 : each.iterations
      const rounds = context.rounds ?? (context.quick || each.isFullSize ? 3 : 9)
      const shares: number[] = []
      const addShare = async (seconds: number): Promise<number> => shares.push(flops / seconds / (await fastest.rate()))
      const result = await compareWith(torch, ours, { ours: count, peer: count, rounds }, addShare)
      const isFirst = driver === drivers[0]
      const note = [
        `${(100 * median(shares)).toFixed(0)} % of the fastest matrix product`,
        ...('missing' in torch ? [torch.missing] : []),
        ...[compiled, tfjs].flatMap((peer) => (isFirst && peer !== undefined && 'missing' in peer ? [peer.missing] : [])),
      ].join('; ')
      const base = { case: `${each.name}, ${suffix(threadCount, driver)}`, unit: 'ms/step' }
      rows.push({ ...base, peerName: 'PyTorch', ...result, note })
      if (isFirst && compiled !== undefined && !('missing' in compiled))
        rows.push({ ...base, peerName: 'torch.compile', ...(await compareWith(compiled, ours, { ours: count, peer: count, rounds })) })
      if (!isFirst || tfjs === undefined || 'missing' in tfjs) continue
      // A step of tfjs takes from 0.1 s to many seconds.
      const second = await compareWith(tfjs, ours, { ours: count, peer: 1, rounds: Math.min(rounds, 3) })
      rows.push({ ...base, peerName: 'tfjs Wasm', ...second })
    }
    return rows
  } finally {
    for (const peer of [torch, compiled, tfjs]) {
      if (peer === undefined || 'missing' in peer) continue
      peerVersions = { ...peerVersions, ...peer.versions }
      await peer.close()
    }
  }
}

function geometricMean(rows: readonly BenchRow[], threadCount: number, driver: DriverName): BenchRow {
  const ratios = rows.flatMap(({ case: name, peerName, ratio }) =>
    name.endsWith(suffix(threadCount, driver)) && peerName === 'PyTorch' && ratio !== null ? [ratio] : [],
  )
  const middle = ratios.length === 0 ? null : Math.exp(mean(ratios.map(Math.log)))
  const slower = ratios.filter((ratio) => ratio < 1).length
  const base = { unit: '×', ours: middle ?? 0, peer: middle === null ? null : 1, peerName: 'PyTorch', ratio: middle, spread: 0 }
  return { case: `geometric mean, ${suffix(threadCount, driver)}`, ...base, note: `${slower} of ${ratios.length} slower than PyTorch` }
}
