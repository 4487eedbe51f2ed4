/** Runs written for 0.3.0. That release was interrupted in each of them, and wrote the folders in `../0.3.0/interrupted/`. */
import { data, fit, GridSearchCV, HistGradientBoostingClassifier, nn, optim, type RunOptions, stream, train } from 'tutti'
import { autofit, DecisionTreeClassifier, LogisticRegression, MLPClassifier } from 'tutti'
import withInput from './with-input.ts'

/** Where a run writes, and where it resumes. */
interface Folders {
  readonly out: string
  readonly resume?: string
}

/** Starts or resumes a run. It returns what was learned, or nothing if a resumed run may differ from an uninterrupted one. */
type Run = (folders: Folders, options?: RunOptions) => Promise<readonly number[] | undefined>

const numbersOf = (arrays: readonly ArrayLike<number>[]): number[] => arrays.flatMap((values) => Array.from(values))
const stateOf = (state: Readonly<Record<string, { readonly values: ArrayLike<number> }>>): number[] =>
  numbersOf(Object.values(state).map(({ values }) => values))

/** Two classes that overlap. The values are exact in binary, so that every machine gets the same rows. */
export const records = Array.from({ length: 2000 }, (_, row) => {
  const [a, b, c] = [((row * 37) % 64) / 32 - 1, ((row * 11) % 29) / 16 - 1, ((row * 7) % 13) / 8 - 1]
  return { a, b, c, kind: a + b + ((row * 5) % 7) / 8 > 0.25 ? 'high' : 'low' }
})
export const table = () => data.fromRecords(records.slice(0, 160), { target: 'kind' })

export const network = () => nn.mlp([3, 4, 2])

const byRoles =
  (system: string, systemOptions: Record<string, unknown>, steps: number): Run =>
  async (folders, options) => {
    const learning =
      system === 'sblast' ? { optimizer: optim.lbfgs(), globalBatchSize: 160 } : { optimizer: optim.sgd({ learningRate: 0.1 }) }
    const spec = { model: network(), data: table(), ...learning, until: { steps }, workers: 2, reproducible: true }
    const { model } = await train({ ...spec, system, systemOptions, ...folders }, options)
    return numbersOf(Object.values(model.values))
  }

const agent =
  (system: string, systemOptions: Record<string, unknown>): Run =>
  async (folders, options) => {
    const spec = { environment: 'cart-pole', model: { hidden: [4] }, until: { steps: 6000 }, evaluateEvery: 500, evaluationEpisodes: 2 }
    await train({ ...spec, system, systemOptions, ...folders }, options)
    return undefined
  }

export const runs: Readonly<Record<string, Run>> = {
  'gbt-hist': async (folders, options) => {
    const spec = { system: 'gbt-hist', data: table(), systemOptions: { leaves: 3, bins: 16 }, maxSteps: 40, workers: 2 }
    return stateOf((await fit({ ...spec, ...folders }, options)).state)
  },
  'fl-fedavg': byRoles('fl-fedavg', { clients: 4, share: 1, epochs: 1 }, 40),
  sblast: byRoles('sblast', {}, 30),
  'with-extra': async (folders, options) => {
    const input = { start: Float64Array.of(0, 8), goal: { at: [4, 2] } }
    return stateOf((await fit({ system: withInput, input, maxSteps: 200, workers: 2, ...folders }, options)).state)
  },
  'rl-ppo': agent('rl-ppo', { environments: 2, epochs: 1 }),
  'rl-dqn': agent('rl-dqn', { capacity: 200, start: 100, batch: 8 }),
  stream: async (folders, { signal, onEvent } = {}) => {
    // A source that is not a file continues with the rows that the first part has not seen.
    const seen = folders.resume === undefined ? 0 : 1000
    async function* source() {
      yield* records.slice(seen, 1000)
      if (signal) await new Promise((resolve) => signal.addEventListener('abort', resolve))
      else yield* records.slice(1000)
    }
    const onPrediction = ({ row }: { readonly row: number }) =>
      row === 1000 && onEvent?.({ type: 'checkpoint', step: row, dir: folders.out })
    const { model } = await stream({ source: source(), target: 'kind', ...folders, ...(signal && { signal, onPrediction }) })
    return model.predict(records.slice(0, 8)).map(({ probability }) => probability!)
  },
  'boosting-estimator': async (folders, options) => {
    const model = new HistGradientBoostingClassifier({ maxIter: 150, maxLeafNodes: 3, maxBins: 16 })
    return Array.from((await model.fit(table(), { ...folders, ...options })).predictProba(table()))
  },
  'mlp-estimator': async (folders, options) => {
    const model = new MLPClassifier({ hiddenLayerSizes: [4], maxIter: 200 })
    return Array.from((await model.fit(table(), { ...folders, ...options })).predictProba(table()))
  },
  'federated-estimator': async (folders, options) => {
    const how = { system: 'fl-fedavg', systemOptions: { clients: 4, share: 1, epochs: 1 }, workers: 2, reproducible: true }
    const model = await new LogisticRegression({ maxIter: 40 }).fit(table(), { ...how, ...folders, ...options })
    return Array.from(model.predictProba(table()))
  },
  'grid-search': async (folders, options) => {
    const search = new GridSearchCV({ estimator: new DecisionTreeClassifier(), paramGrid: { maxDepth: [1, 2, 3, 4] }, cv: 3 })
    await search.fit(table(), { workers: 1, ...folders, ...options })
    return [search.bestScore_]
  },
  autofit: async (folders, options) => {
    const spec = { estimators: ['logistic-regression', 'decision-tree'], trials: 3, workers: 1 }
    const { leaderboard } = await autofit(table(), { ...spec, ...folders, ...options })
    return leaderboard.map(({ score }) => score)
  },
}
