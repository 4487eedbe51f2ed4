import { rowsThatAre, unlabelled } from '../../data/rows/unlabelled.ts'
import { DataError } from '../../base/errors.ts'
import { hideLabels, labelsPerClass } from './parts/hide-labels.ts'
import { type Doubt, doubtOf, type Strategy, strategies } from './parts/uncertainty.ts'
import { decodeJson, encodeJson } from '../shared/json-bytes.ts'
import type { Recipe } from '../shared/recipe.ts'
import { permutation, type Rng, word } from '../../base/rng.ts'
import { type Site, type State, type Task, waitFor } from '../../engine/roles/role.ts'
import type { RowNames } from '../search/parts/trials.ts'
import { mergeAll, passDown } from '../../engine/roles/rank-tree.ts'
import { defineInput, defineRoleSystem, option } from '../define.ts'
import { fewLabelsSystem } from './parts/few-labels-system.ts'

/** The input of `al-pool`. */
export interface PoolTask {
  /** A classifier with probabilities (default: logistic regression with the automatic preprocessing). */
  readonly model?: Recipe
  readonly names?: RowNames
}

/** Fits and applies the model on a worker. */
export interface PoolModels {
  /** Fits the model on some rows, which may repeat, and returns its file. @param labels - The class of every row of the dataset */
  fit(rows: Int32Array, labels: Int32Array): Promise<Uint8Array>
  /** Loads the result of `fit`. The function returns the probabilities of some rows, `[rows, classes]`. */
  load(bytes: Uint8Array): Predict
}

type Predict = (rows: Int32Array) => Promise<Float64Array>

/** A row that could be labelled next. `key` is random, and decides ties. */
interface Candidate extends Doubt {
  readonly row: number
  readonly key: number
}

const [testStream, tieStream] = [6130, 6131]
/** The fraction of the labelled rows on which a simulation is scored. They are never in the pool. */
const testShare = 0.25
/** The workers take turns with blocks of this many rows. So the model gets the same blocks, whatever the number of workers. */
const blockRows = 256

/**
 * Use this system to find the rows whose labels would help a classifier most.
 *
 *   each step:  fit the model on the labelled rows                  a committee: its members on bootstrap samples, in parallel
 *               rank the unlabelled rows by the model's doubt       each worker some of them
 *               gather each worker's best B rows, and ask for the labels of the best B
 *
 * With `labelsPerClass`, the run simulates the person who labels: it hides the other labels, and reveals those that it asks for. Otherwise
 * it ends after one step.
 */
export const alPool = defineRoleSystem({
  ...fewLabelsSystem,
  id: 'al-pool',
  title: 'Pool-based active learning',
  module: import.meta.url,
  learns: 'rows to label',
  summary: 'The workers rank the unlabelled rows by the doubt of a model, and ask for the labels of the most doubtful ones.',
  reference: {
    authors: 'Settles',
    title: 'Active Learning Literature Survey',
    venue: 'University of Wisconsin–Madison, technical report 1648',
    year: 2009,
    place: 'sections 3.1 and 3.2',
  },
  rung: 'bit',
  evaluates: 'the accuracy on a quarter of the rows, which is held out; without `labelsPerClass`, the mean certainty of the asked rows',
  bytesPerStep: 'the fitted models, and B candidates to at most three workers',
  workloads: ['active/pendigits', 'active/waveform'],
  deviations: [
    'A step asks for B rows at once, and they may be similar. The bootstrap samples of a committee keep the size of each class.',
  ],
  tuning:
    'Start with `margin`. A smaller `count` needs fewer labels, but more fits. With many classes, `entropy` can be worse than `random`.',
  takesMissing: true,
  options: {
    strategy: option.choice(strategies, { default: 'margin', doc: 'how to rank the unlabelled rows' }),
    count: option.integer({ default: 10, min: 1, doc: 'B, number of rows to ask for in a step' }),
    members: option.integer({ default: 5, min: 2, doc: 'number of models in a committee' }),
    labelsPerClass,
  },
  input: defineInput<PoolTask>(),
  metric: { name: 'score', better: 'higher' },
  roles: {
    *site(site) {
      const { options, seed } = site
      const { strategy, count: B } = options
      const simulates = options.labelsPerClass > 0
      const { poolModels } = yield* waitFor(import('../../estimators/model-selection/pool-models.ts'))
      const models = poolModels(site, site.input)
      const truth = Int32Array.from(site.data.targets)
      const known = rowsThatAre('labelled', truth)
      const test = permutation(seed, testStream, known.length)
        .subarray(0, simulates ? Math.floor(testShare * known.length) : 0)
        .map((at) => known[at])
      const answers = truth.slice()
      for (const row of test) answers[row] = unlabelled
      const labels = hideLabels(answers, site.classes, options.labelsPerClass, seed)
      let state = site.resumed ?? withAsked(undefined, [])

      for (let step = site.firstStep; step < site.maxSteps; step++) {
        for (const row of state['rows'].values) labels[row] = answers[row]
        const pool = rowsThatAre('unlabelled', labels).filter((row) => !simulates || answers[row] !== unlabelled)
        if (pool.length === 0 && step === 0)
          throw new DataError('al-pool: all rows have a label — expected unlabelled rows (set labelsPerClass to hide some labels)')
        const members = yield* fitMembers(site, models, labels, strategy === 'committee' ? options.members : 1, step)
        const own = best(yield* judgeRows(site, members, pool, strategy), B)
        const asked = yield* bestOfAll(site, own, B)
        state = withAsked(state, asked)
        const right = (yield* judgeRows(site, members, test, 'random')).filter(({ row, guess }) => guess === truth[row]).length
        const certainty = asked.reduce((sum, each) => sum + each.certainty / asked.length, 0)
        const score = test.length > 0 ? (yield* site.sumOf(right)) / test.length : certainty
        site.endIf(!simulates || pool.length === 0)
        if (!(yield* site.step(score, state))) break
      }
      return { state }
    },
  },
})

/** Fits one model, or the members of a committee. The workers take turns, and all get all models. */
function* fitMembers(site: Site, models: PoolModels, labels: Int32Array, count: number, step: number): Task<Predict[]> {
  const labelled = rowsThatAre('labelled', labels)
  const ofClass = Array.from({ length: site.classes }, (_, c) => labelled.filter((row) => labels[row] === c))
  const found = ofClass.filter(({ length }) => length > 0).length
  if (found < 2) throw new DataError(`al-pool: too few classes have a label — expected at least 2, got ${found} (use rowsToLabel)`)
  const drawn = (rng: Rng): Int32Array => labelled.map((row) => ofClass[labels[row]][rng.integer(ofClass[labels[row]].length)])
  const files: Uint8Array[] = []
  for (let member = site.rank; files.length < count; member += site.worldSize) {
    const rows = count === 1 ? labelled : drawn(site.sharedRng(member, step))
    const own = member < count ? ((yield models.fit(rows, labels)) as Uint8Array) : new Uint8Array(0)
    if (count === 1) files.push(yield* passDown(site, own))
    else files.push(...(yield* site.gather(own)))
  }
  return files.slice(0, count).map((bytes) => models.load(bytes))
}

/** Applies the models to this worker's blocks of `rows`. */
function* judgeRows(site: Site, members: readonly Predict[], rows: Int32Array, strategy: Strategy): Task<Candidate[]> {
  const found: Candidate[] = []
  for (let first = site.rank * blockRows; first < rows.length; first += site.worldSize * blockRows) {
    const block = rows.subarray(first, first + blockRows)
    const probabilities: Float64Array[] = []
    for (const predict of members) probabilities.push((yield predict(block)) as Float64Array)
    for (const [i, row] of block.entries())
      found.push({ row, key: word(site.seed, tieStream, row, 0), ...doubtOf(strategy, probabilities, i, site.classes) })
  }
  return found
}

function best(candidates: Candidate[], count: number): Candidate[] {
  // Numbers sort much faster than objects.
  const least = new Float64Array(candidates.map(({ usefulness }) => usefulness)).sort().at(-count) ?? Number.NEGATIVE_INFINITY
  const useful = candidates.filter(({ usefulness }) => !(usefulness < least))
  return useful.sort((a, b) => b.usefulness - a.usefulness || a.key - b.key || a.row - b.row).slice(0, count)
}

function* bestOfAll(site: Site, own: Candidate[], count: number): Task<Candidate[]> {
  const decode = (bytes: Uint8Array) => decodeJson(bytes) as Candidate[]
  return decode(yield* mergeAll(site, encodeJson(own), (parts) => encodeJson(best(parts.flatMap(decode), count))))
}

/** The state has all rows that were asked for, in order, with the predictions for them at that time. */
function withAsked(before: State | undefined, asked: readonly Candidate[]): State {
  const longer = (name: string, field: keyof Candidate, Kind: Int32ArrayConstructor | Float64ArrayConstructor) => {
    const values = new Kind([...(before?.[name].values ?? []), ...asked.map((each) => each[field])])
    return { shape: [values.length], values }
  }
  return {
    rows: longer('rows', 'row', Int32Array),
    guesses: longer('guesses', 'guess', Int32Array),
    certainties: longer('certainties', 'certainty', Float64Array),
  }
}
