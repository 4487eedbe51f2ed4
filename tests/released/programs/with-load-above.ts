/** A custom system with roles, written for 0.3.0. It loads the four files that `loadAbove` could load, and calls what they export. */
import { defineRoleSystem, type Site } from 'tutti/systems'
import { loadAbove } from '../../../src/systems/load-above.ts'

interface Trials {
  trialRunner(site: Site, setup: object): (trial: object) => Promise<{ readonly scores: readonly number[] }>
}
interface Pool {
  poolModels(
    site: Site,
    task: object,
  ): {
    fit(rows: Int32Array, labels: Int32Array): Promise<Uint8Array>
    load(bytes: Uint8Array): (rows: Int32Array) => Promise<Float64Array>
  }
}
interface Explaining {
  fitExample(id: string, site: Site): Promise<Uint8Array>
  openWork(id: string, site: Site, example: Uint8Array): Promise<Work>
}
interface Work extends AsyncDisposable {
  readonly steps: number
}
interface Searching {
  startSearch(site: Site): { next(seconds: number): { readonly fold: number } | undefined }
}

export default defineRoleSystem({
  id: 'with-load-above',
  title: 'Fits estimators on a worker',
  module: import.meta.url,
  options: {},
  metric: { name: 'accuracy', better: 'higher' },
  rows: 'all',
  roles: {
    *site(site) {
      const { trialRunner } = yield* loadAbove<Trials>('model-selection/trial.js')
      const trial = trialRunner(site, { folds: 2 })({ model: { kind: 'GaussianNB' }, fold: 0 })
      const { scores } = (yield trial) as Awaited<typeof trial>

      const pool = (yield* loadAbove<Pool>('model-selection/pool-models.js')).poolModels(site, { model: { kind: 'GaussianNB' } })
      const labels = Int32Array.from(site.data.targets)
      const bytes = (yield pool.fit(Int32Array.from(labels.keys()), labels)) as Uint8Array
      const probabilities = (yield pool.load(bytes)(Int32Array.of(0))) as Float64Array

      const explaining = yield* loadAbove<Explaining>('explain/on-workers.js')
      const example = (yield explaining.fitExample('pdp', site)) as Uint8Array
      const work = (yield explaining.openWork('pdp', site, example)) as Work
      yield Promise.resolve(work[Symbol.asyncDispose]())

      const { startSearch } = yield* loadAbove<Searching>('automl/model-search.js')
      const first = startSearch(site).next(0)

      const values = Float64Array.of(...scores, ...probabilities, work.steps, first?.fold ?? -1)
      const state = { found: { shape: [values.length], values } }
      yield* site.step(scores[0]!, () => state)
      return { state }
    },
  },
})
