/** Small runs of the built-in systems, for their contract. */
import { cpSync, existsSync, mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runWhole, type WholeRun, workloadData, type WorkloadOptions } from '../../dist/experiments/workloads/run.js'
import type { DeepWorkload, Workload } from '../../dist/experiments/workloads/workload.js'
import { data, type Dataset, nn, type RunOptions, schedule, workloads } from '../../dist/index.js'
import { hasData } from '../has-data.ts'
import type { AnySystem } from 'tutti/systems'

/** A small version of a workload, enough to show whether a system works. */
export interface Small {
  readonly options: WorkloadOptions
  /** The score to reach. Agents need more steps, so tests/systems/reinforcement checks theirs. */
  readonly reaches?: number
  /** Replaces the rows of the workload, if those take long to generate. */
  readonly rows?: Promise<Dataset> | undefined
  /** Set if the files of its dataset are not on this machine. */
  readonly isMissing?: boolean
  /** Replaces the network of the workload, if that takes long to compile. */
  readonly model?: DeepWorkload['model']
}
const [cora, multi30k] = await Promise.all([hasData('cora-drawn'), hasData('multi30k')])
/** Workloads that need more than a `quickTest`: a smaller model, or smaller samples. */
const withSmallerParts: Readonly<Record<string, Small>> = {
  'cnn-3d/density': {
    options: { until: { steps: 30 }, train: { globalBatchSize: 8, evaluateEvery: 15, driver: 'onnxruntime' } },
    reaches: 0.6,
    rows: data.load('density', { rows: 48, testRows: 16 }),
    model: () => nn.cnn3d({ widths: [2, 4, 4], hidden: [8] }),
  },
  'sampled-gcn/cora-drawn': {
    options: { until: { steps: 20 }, train: { globalBatchSize: 14, evaluateEvery: 10, driver: 'onnxruntime' } },
    reaches: 0.4,
    rows: cora ? data.load('cora-drawn', { rows: 280, testRows: 50 }) : undefined,
    isMissing: !cora,
  },
  'seq2seq/multi30k': {
    options: { until: { steps: 24 }, train: { globalBatchSize: 6, evaluateEvery: 12, driver: 'onnxruntime' } },
    reaches: 3500,
    rows: multi30k ? data.load('multi30k', { rows: 24, testRows: 8, length: 6 }) : undefined,
    isMissing: !multi30k,
    model: ({ vocabulary = [], classes = [] }) =>
      nn.seq2seq({ sourceVocabulary: vocabulary.length, targetVocabulary: classes.length, sourceSteps: 7, targetSteps: 7, width: 16 }),
  },
}

/** The small form that the `quickTest` of a workload describes. */
async function quickTestOf(workload: Workload): Promise<Small> {
  const { rows, steps, score, systemOptions } = workload.quickTest ?? {}
  const train = { globalBatchSize: 48, ...(steps && { evaluateEvery: Math.ceil(steps / 3) }) }
  const size = { ...(rows && { rows }), ...(steps && { until: { steps } }) }
  return {
    options: { ...size, ...(systemOptions && { systemOptions }), ...(workload.kind === 'deep' && { train }) },
    ...(score !== undefined && { reaches: score }),
    isMissing: workload.kind !== 'agent' && !(await hasData(workload.data)),
  }
}

export const small: Record<string, Small> = {}
for (const workload of Object.values(workloads)) if (workload.quickTest) small[workload.id] = await quickTestOf(workload)
Object.assign(small, withSmallerParts)

export const folder = (): string => mkdtempSync(join(tmpdir(), 'tutti-contract-'))

/** Copies a run folder, so that several tests can resume it. */
export function copyOf(dir: string): string {
  const copy = folder()
  cpSync(dir, copy, { recursive: true })
  return copy
}

/** The step of the checkpoint in a run folder, or 0 if there is none. */
export function savedStep(dir: string): number {
  const file = join(dir, 'checkpoint/latest.json')
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as { step: number }).step : 0
}

/** A pipeline needs a layer for each stage, and the small perceptron has only two. */
export const ranksOf = ({ id, family, exampleWorkers }: AnySystem): number =>
  // Three workers of boost-mr-grid would learn the three classes in one job, which leaves nothing to resume.
  exampleWorkers ?? (id === 'solo' ? 1 : id === 'boost-mr-grid' || family === 'pipeline' || family === 'model-parallel' ? 2 : 3)

/** Whether the system learns the parameters of one worker. */
export const isExact = ({ rung }: AnySystem): boolean => rung === 'bit' || rung.startsWith('1e')

export const homeOf = (system: AnySystem): string | undefined => Object.keys(small).find((id) => system.workloads.includes(id))

export function smallOf(system: AnySystem): Small & { readonly workload: string } {
  const workload = homeOf(system)
  if (workload === undefined)
    throw new Error(`${system.id}: none of ${system.workloads.join(', ')} has a quickTest (add one in src/experiments/workloads)`)
  const usual = small[workload] as Small
  return { ...usual, options: { ...usual.options, ...lighter[system.id] }, workload }
}

const datasets = new Map<string, Promise<Dataset>>()

/** Each dataset is loaded once. Networks get few test rows, because scoring thousands takes longer than their training. */
export function rowsOf(system: AnySystem): Promise<Dataset> {
  const { workload: id, options, rows } = smallOf(system)
  const workload = workloads[id] as Workload
  const hasManyTestRows = workload.kind === 'deep' && (workload.dataOptions.testRows ?? 0) > 500
  const known = rows ?? datasets.get(id) ?? workloadData(workload, options.rows, hasManyTestRows ? { testRows: 500 } : {})
  datasets.set(id, known)
  return known
}

/** Less work or shorter steps for systems whose defaults are too large for these runs. */
const lighter: Readonly<Record<string, WorkloadOptions>> = {
  'boost-adasampling': { systemOptions: { localRounds: 10 } },
  downpour: { systemOptions: { serverRate: 0.01 } },
  'fl-fedavg': { systemOptions: { clients: 8, epochs: 2 }, until: { steps: 20 } },
  ig: { systemOptions: { evaluations: 50 } },
  'km-private': { systemOptions: { proofRounds: 3 } },
  'mf-nomad': { until: { steps: 4 } },
  sblast: { until: { steps: 12 }, systemOptions: { portions: 8 } },
}

export async function run(system: AnySystem, options: WorkloadOptions = {}, listeners: RunOptions = {}): Promise<WholeRun> {
  const { workload: id, options: few, model } = smallOf(system)
  const workload = model ? { ...(workloads[id] as DeepWorkload), model } : id
  const { train, ...rest } = options
  const spec = { fabric: 'virtual', workers: ranksOf(system), system, reproducible: true, ...few, ...rest } as const
  // Systems with roles decide themselves when to evaluate.
  const { evaluateEvery: _, ...forRoles } = few.train ?? {}
  // This schedule does not depend on the length of a run, so a shorter run is exactly the start of a longer one.
  const falling = isExact(system) &&
    (workloads[id] as Partial<DeepWorkload>).recipe?.schedule && { schedule: schedule.step({ every: 20, factor: 0.5 }) }
  const trained = (few.train ?? train) && { train: { ...(system.kind === 'deep' ? { ...falling, ...few.train } : forRoles), ...train } }
  return runWhole(workload, { ...spec, ...trained }, listeners, await rowsOf(system))
}

/** Cached runs of `solo`, which all systems with the same workload are compared with. */
const solos = new Map<string, Promise<WholeRun>>()
export function runSolo(system: AnySystem, microBatches: number): Promise<WholeRun> {
  const kind = `${homeOf(system)} ${microBatches} ${isExact(system)}`
  const known =
    solos.get(kind) ??
    run(system, { system: 'solo', systemOptions: {}, workers: 1, ...(microBatches > 1 ? { train: { microBatches } } : {}) })
  solos.set(kind, known)
  return known
}
