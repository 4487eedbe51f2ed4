import { bindBatch } from '../../graph/bind.ts'
import type { Graph, Node } from '../../graph/graph.ts'
import { findLibrary } from '../onednn/library.ts'
import { type Anchor, anchorsOf } from '../onednn/rules/table.ts'
import { compileOnnxRuntime } from '../onnxruntime.ts'
import type { Executable } from '../executable.ts'
import { compilePartitioned } from '../partition/partitioned.ts'
import { type DriverPlan, type Formulation, productKey } from './driver-plan.ts'
import { isBusy } from './measured.ts'
import { planFile, planKey, readPlan, writePlan } from './plan-cache.ts'
import { sampleBuffers } from './sample-buffers.ts'

/** Options of {@link measurePlan}. */
export interface MeasureOptions {
  readonly batchSize: number
  /** Number of threads that compute one operator (default: 1). */
  readonly intraOpThreads?: number
  /** The file that caches the choices (default: a file in the user's cache folder). */
  readonly cacheFile?: string
  /** Whether to cache the result (default: true, unless the machine is busy with other work). */
  readonly remember?: boolean
}

/** A candidate that is this many times slower than the best one after the first round is not run again. */
const clearFactor = 3
const rounds = 7
const budgetMs = 400
/** The first run includes page faults, so it is normally ignored. If it takes longer than this, in ms, they are negligible. */
const longMs = 4000
/** Moving a product from oneDNN to ONNX Runtime adds a session, so it must be faster by this factor. */
const leavingFactor = 1.1

/**
 * Chooses the fastest backend for a graph by measuring. It first chooses a formulation for each large matrix product. It then compares the
 * whole graph on oneDNN plus ONNX Runtime with ONNX Runtime alone. The result is cached for this machine, unless the machine was busy.
 * Nothing is measured without oneDNN, or for graphs without convolutions and large products.
 */
export async function measurePlan(graph: Graph, options: MeasureOptions): Promise<DriverPlan> {
  const { batchSize, intraOpThreads = 1, cacheFile = planFile(), remember = !isBusy() } = options
  const bound = bindBatch(graph, batchSize)
  const library = findLibrary()
  if ('problem' in library) return { driver: 'onnxruntime' }
  const anchors = anchorsOf(bound)
  if (anchors.length === 0) return { driver: 'onnxruntime' }
  const fastestFor = async (part: Graph, plansOf: () => Promise<readonly DriverPlan[]>, handicap = 1): Promise<DriverPlan> => {
    const key = planKey(part, intraOpThreads, library.version)
    const known = readPlan(key, cacheFile)
    if (known !== undefined) return known
    const plan = await fastest(part, intraOpThreads, [...(await plansOf()), { driver: 'onnxruntime' }], handicap)
    if (remember) writePlan(key, plan, cacheFile)
    return plan
  }
  return fastestFor(bound, async () => {
    const formulations: Record<string, Formulation> = {}
    for (const { node, shapes } of anchors) {
      const product = productKey(node, shapes)
      if (!products.has(node.op) || product in formulations) continue
      const asPlan = (formulation: Formulation): DriverPlan => ({ driver: 'onednn', products: { [product]: formulation } })
      const plan = await fastestFor(graphOf(node, shapes), async () => [asPlan('copied'), asPlan('packed')], leavingFactor)
      formulations[product] = plan.driver === 'onnxruntime' ? 'onnxruntime' : (plan.products?.[product] ?? 'copied')
    }
    return [{ driver: 'onednn', products: formulations }]
  })
}

/** Operators that consist mostly of matrix products. */
const products: ReadonlySet<string> = new Set(['matmul', 'batchMatmul', 'lstm', 'lstmGradient', 'gru', 'gruRecurrentGradient'])

/** A graph with only one node. */
function graphOf(node: Node, shapes: Anchor['shapes']): Graph {
  const inputs = shapes.map((shape, i) => ({ name: `x${i}`, shape, dtype: 'float32' as const }))
  const only: Node = { ...node, id: 'y', inputs: inputs.map(({ name }) => name) }
  const outputs = [{ name: 'y', value: 'y', shape: node.shape, dtype: node.dtype }]
  return { inputs, nodes: [only], outputs, layouts: {} }
}

/**
 * Runs the graph with each of the `plans` in turn, and returns the one with the best time.
 * @param handicap - The factor by which ONNX Runtime alone must be faster
 */
async function fastest(graph: Graph, intraOpThreads: number, plans: readonly DriverPlan[], handicap: number): Promise<DriverPlan> {
  const made: { readonly plan: DriverPlan; readonly executable: Executable; readonly run: () => Promise<void>; best: number }[] = []
  try {
    for (const plan of plans) {
      const { driver, products = {} } = plan
      const options = { intraOpThreads, arena: 'own' } as const
      const executable =
        driver === 'onednn' ? await compilePartitioned(graph, { ...options, products }) : await compileOnnxRuntime(graph, options)
      const bound = executable.bind(sampleBuffers(executable))
      made.push({ plan, executable, run: () => bound.run(), best: Number.POSITIVE_INFINITY })
    }
    const first: number[] = []
    for (const { run } of made) first.push(await timeOf(run))
    const isLong = Math.max(...first) > longMs
    if (isLong) for (const [i, candidate] of made.entries()) candidate.best = first[i] as number
    for (let round = 0, spent = 0; !isLong && round < rounds && spent < budgetMs; round++) {
      const least = Math.min(...made.map(({ best }) => best))
      for (const candidate of made) {
        if (round > 0 && candidate.best > clearFactor * least) continue
        const time = await timeOf(candidate.run)
        spent += time
        candidate.best = Math.min(candidate.best, time)
      }
    }
    const cost = ({ plan, best }: (typeof made)[number]): number => (plan.driver === 'onnxruntime' ? best * handicap : best)
    return made.reduce((a, b) => (cost(b) < cost(a) ? b : a)).plan
  } finally {
    for (const { executable } of made) await executable.close()
  }
}

async function timeOf(run: () => Promise<void>): Promise<number> {
  const start = performance.now()
  await run()
  return performance.now() - start
}
