/** The role and the metadata that the systems for explanations share. */
import { concatenate } from '../../../base/memory/concatenate.ts'
import { fabricNames } from '../../../fabric/launch.ts'
import type { ExplainingSite } from '../../../estimators/explain/on-workers.ts'
import { type State, type Task, waitFor } from '../../../engine/roles/role.ts'

/** The ids of the systems that explain a model. */
export type ExplainingId = 'treeshap' | 'ig' | 'shapley' | 'pdp' | 'permutation'

/** A computation in steps. In each step, every worker computes a part from its rows, and the sum of the parts is the result. */
export interface Work extends AsyncDisposable {
  readonly steps: number
  partOf(step: number, rank: number, worldSize: number): Promise<Float64Array>
  /** The importance of the most important column in the result of a step. */
  topImportance(result: Float64Array): number
}

/** Runs the steps of a {@link Work}. The learned array `results` contains the results of all steps, one after the other. */
export function* explainRows(id: ExplainingId, site: ExplainingSite): Task<{ readonly state: State }> {
  const { rank, worldSize } = site
  const code = yield* waitFor(import('../../../estimators/explain/on-workers.ts'))
  const example = site.input.request === undefined ? yield* fromFirst(site, () => code.fitExample(id, site)) : undefined
  const work = yield* waitFor(code.openWork(id, site, example))
  const results = site.resumed ? [site.resumed['results'].values as Float64Array] : []
  let top = site.resumed?.['top'].values[0] ?? 0
  const state = (): State => {
    const values = concatenate(Float64Array, results)
    return { results: { shape: [values.length], values }, top: { shape: [1], values: Float64Array.of(top) } }
  }
  yield* site.startClock()
  for (let step = site.firstStep; step < Math.min(site.maxSteps, work.steps); step++) {
    const part = (yield work.partOf(step, rank, worldSize)) as Float64Array<ArrayBuffer>
    yield* site.sum(part)
    results.push(part)
    top = Math.max(top, work.topImportance(part))
    if (site.options.rowsPerStep) site.countSamples(Math.min(site.rows, (step + 1) * site.options.rowsPerStep))
    if (!(yield* site.step(top, state))) break
  }
  yield Promise.resolve(work[Symbol.asyncDispose]())
  return { state: state() }
}

/** Rank 0 computes the bytes, and all workers get them. */
function* fromFirst(site: ExplainingSite, compute: () => Promise<Uint8Array>): Task<Uint8Array> {
  const own = site.rank === 0 ? yield* waitFor(compute()) : []
  const bytes = new Uint8Array(yield* site.sumOf(own.length))
  bytes.set(own)
  yield* site.broadcast(bytes)
  return bytes
}

/** The fields that are equal in all these systems. */
export const explaining = {
  family: 'explain',
  fabrics: fabricNames,
  maxStaleness: '0: the model does not change',
  evaluates: 'the largest importance of a column in any step so far',
  faultOutcome: 2,
  workloads: ['explain/waveform'],
  metric: { name: 'largest importance', better: 'higher' },
  rows: 'all',
  replicated: true,
  takesMissing: true,
  takesCodes: true,
  outboxBytes: 0,
} as const
