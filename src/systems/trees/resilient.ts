import { DataError } from '../../base/errors.ts'
import { rowsAs } from '../shared/float-rows.ts'
import { type ClassRows, classesOf, classRows } from './parts/class-rows.ts'
import { placeIn } from './parts/coded-rows.ts'
import { type Committee, committeeFrom, GrowingCommittee } from './parts/committee.ts'
import { joinSamples, pickRows, type RowSample, sampleFields } from './parts/row-sample.ts'
import { SortedColumns, stumpFields, treeOfStump } from './parts/stumps.ts'
import { Tally } from './parts/tally.ts'
import { leafOf, type Tree, TreeBuilder } from './parts/tree.ts'
import { type ValueKind, valueKindOf, type Values } from './parts/value-kind.ts'
import type { Rng } from '../../base/rng.ts'
import { defineRecord } from '../../engine/roles/records.ts'
import type { Site, State, Task } from '../../engine/roles/role.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { upTo } from '../../base/up-to.ts'
import { defineRoleSystem, option, type OptionValues } from '../define.ts'
import { committeeSystem } from './parts/vote-options.ts'

const messages = defineMessages({ sample: { W: 'float64', ...sampleFields }, answer: { isHard: 'boolean', ...stumpFields } })
const disputedRows = defineRecord('disputed rows', sampleFields)

const options = {
  sample: option.integer({ default: 60, min: 1, max: 1e6, doc: 'm, number of rows that a worker draws in each round' }),
  rounds: option.integer({ default: 0, min: 0, max: 1000, doc: 'T, number of rounds of an attempt; 0: ⌈6·log₂(n + 1)⌉' }),
  hard: option.number({ default: 0.01, min: 0, max: 0.4, doc: 'a sample is hard if the error of its best stump is above this value' }),
}
type Player = Site<unknown, OptionValues<typeof options>>

/** The leaves of a tree that predict class 0 and class 1. */
const oneHot = [
  [1, 0],
  [0, 1],
]

/** The exceptions may have this many values in total. Each takes 48 bytes in the model. */
const mostExceptionValues = 2 ** 21

/**
 * Use this system for two classes that a simple rule separates, apart from a few wrong labels. It finds these rows, and sends far fewer
 * bytes than all rows take. A step is one attempt.
 *
 *   repeat:  w_i = 1 for the rows that are left                                   an attempt
 *            T times:  W_j = Σ w_i, and m rows S_j drawn by w, to rank 0          each worker for its rows
 *                      h_t ← the best stump on the S_j, weighted by the W_j       to all
 *                      if its error is above 1/100, the S_j are hard: remove their rows, and start the next attempt
 *                      w_i ← w_i/2 where h_t is right
 *   until an attempt has T stumps
 *   H(x) = the majority of h_1 … h_T, or the most frequent label of x if x is a removed row
 *
 * Every hard sample contains a row that the best stump gets wrong. If that stump has OPT errors, there are at most OPT + 1 attempts, and H
 * has at most OPT errors.
 */
export const boostResilient = defineRoleSystem({
  ...committeeSystem,
  id: 'boost-resilient',
  title: 'Resilient distributed boosting',
  module: import.meta.url,
  summary: 'Workers send small weighted samples. If no stump fits a sample, its rows are removed, and boosting starts again.',
  reference: {
    authors: 'Filmus, Mehalel, Moran',
    title: 'A resilient distributed boosting algorithm',
    venue: 'ICML',
    year: 2022,
    url: 'https://arxiv.org/abs/2206.04713',
  },
  isFromAbstract: true,
  rung: 'metric',
  evaluates: 'the error of the stumps of the last attempt on all rows, including the removed ones',
  bytesPerStep:
    '(r·(53 + m·(4d + 4)) + 32)·(p−1)/p for an attempt of r rounds on float32 rows; at the end, the removed rows that the stumps get wrong',
  recovery: { fixedWorkers: 'each worker has removed some of its rows' },
  workloads: ['boosting/thresholds'],
  deviations: [
    'The hypotheses are stumps. The steps follow the abstract and the introduction, and the size of the samples is ours.',
    'Rank 0 is the centre, and also has rows.',
    'The label of a removed row is the most frequent one among all equal rows. The model stores it only if the stumps disagree, in one more tree that outvotes them.',
  ],
  tuning:
    'If many rows are removed, no single threshold fits the data. Then raise `hard` to about 0.3, so that weaker stumps are boosted. Raise `sample` if there are many columns.',
  options,
  metric: { name: 'error', better: 'lower' },
  roles: {
    *player(site) {
      const { data, range, resumed } = site
      const rows = classRows(site)
      if (site.classes !== 2)
        throw new DataError(`boost-resilient: the target cannot be learned — expected two classes, got ${site.classes} (use boost-preweak)`)
      const Kind = (yield* site.sumOf(Number(valueKindOf(data, range.start, range.end) === Float64Array))) > 0 ? Float64Array : Float32Array
      const removed = Int32Array.from((resumed?.['removed'].values as Int32Array | undefined) ?? rows.labels.map(() => 0))
      let vote = new GrowingCommittee(resumed && committeeFrom(resumed))
      let isDone = resumed?.['done'].values[0] === 1
      const state = (): State => ({
        ...vote.state,
        removed: { shape: [removed.length], values: removed },
        done: { shape: [1], values: Int32Array.of(Number(isDone)) },
      })
      for (let step = site.firstStep; step < site.maxSteps && !isDone; step++) {
        const attempt = yield* boostAttempt(site, rows, removed, Kind, site.rng(1, step))
        for (const row of attempt.hard ?? []) removed[row] = 1
        vote = attempt.vote
        const sums = Float64Array.of(attempt.error, removed.length - removed.reduce((a, b) => a + b, 0))
        yield* site.sum(sums)
        isDone = attempt.hard === undefined || sums[1] === 0
        if (!(yield* site.step(sums[0], state))) break
      }
      const exceptions = yield* exceptionsOf(site, rows, removed, committeeFrom(vote.state), Kind)
      const model = new GrowingCommittee(committeeFrom(vote.state))
      if (exceptions) model.add([exceptions], vote.size + 1)
      return { state: model.state, ofRows: { removed } }
    },
  },
})

/** Boosts on the rows that are left. If the attempt gets stuck, `hard` lists this worker's rows of the hard sample. */
function* boostAttempt(
  site: Player,
  rows: ClassRows,
  removed: Int32Array,
  Kind: ValueKind,
  random: Rng,
): Task<{ readonly vote: GrowingCommittee; readonly error: number; readonly hard?: Int32Array }> {
  const { send, receive } = messages.on(site)
  const others = upTo(site.worldSize).slice(1)
  const T = site.options.rounds || Math.ceil(6 * Math.log2(site.rows + 1))
  const w = Float64Array.from(removed, (isRemoved) => 1 - isRemoved)
  const [sums, predicted] = [new Float64Array(w.length), new Int32Array(w.length)]
  const [vote, tally] = [new GrowingCommittee(), new Tally(rows)]
  for (let t = 0; t < T; t++) {
    let W = 0
    for (let row = 0; row < w.length; row++) sums[row] = W += w[row]
    const drawn = Int32Array.from({ length: W > 0 ? site.options.sample : 0 }, () => placeIn(sums, (1 - random.uniform()) * W))
    const samples = [{ W, ...pickRows(site.data, site.range.start, drawn) }]
    if (site.rank > 0) yield* send(0, 'sample', samples[0])
    else for (const from of others) samples.push(yield* receive('sample', from))
    const answer = site.rank === 0 ? answerTo(site, samples, Kind) : yield* receive('answer', 0)
    if (site.rank === 0) for (const to of others) yield* send(to, 'answer', answer)

    // The stump of a hard sample is kept only if there is no other, in case this attempt is the last.
    if (!answer.isHard || t === 0) {
      const h = treeOfStump(answer, oneHot, Kind)
      vote.add([h], 1)
      tally.add(classesOf(h, rows, predicted), 1)
    }
    if (answer.isHard) return { vote, error: tally.error, hard: drawn }
    for (let row = 0; row < w.length; row++) if (predicted[row] === rows.labels[row]) w[row] /= 2
  }
  return { vote, error: tally.error }
}

/** The centre's part of a round: the best stump on the samples, each of which has the weight W of its worker. */
function answerTo(site: Player, samples: readonly (RowSample & { readonly W: number })[], Kind: ValueKind) {
  const union = joinSamples(site.data, samples)
  const weights = Float64Array.from(samples.flatMap(({ W, labels }) => Array.from(labels, () => W)))
  const { error, ...stump } = new SortedColumns(union, Kind).bestStump(weights, union.targets as Int32Array)
  // Rounding must not turn a sample without errors into a hard one.
  return { ...stump, isHard: error > site.options.hard + 1e-12 }
}

/** A tree that gives the removed rows their most frequent label where the vote is wrong, and abstains elsewhere. */
function* exceptionsOf(site: Player, rows: ClassRows, removed: Int32Array, vote: Committee, Kind: ValueKind): Task<Tree | undefined> {
  const { width: d } = site
  const tally = Tally.of(rows, vote)
  const own = Int32Array.from(removed.keys()).filter((row) => removed[row] === 1 && tally.isWrong(row))
  const ofRanks = yield* site.gather(disputedRows.encode(pickRows(site.data, site.range.start, own)))
  const disputed = joinSamples(site.data, ofRanks.map(disputedRows.decode))
  if (disputed.rows === 0) return undefined
  if (disputed.rows * d > mostExceptionValues)
    throw new DataError(
      `boost-resilient: the labels are too noisy — expected at most ${Math.floor(mostExceptionValues / d)} exceptions, got ${disputed.rows} (raise hard, or use boost-preweak)`,
    )
  const points = rowsAs<Values>(Kind, disputed, 0, disputed.rows)
  const tree = lookupTree(points, d, [0.5, 0.5])
  const leaves = [...new Set(upTo(disputed.rows).map((point) => leafOf(tree, points, point * d)))]
  const placeOfLeaf = new Map(leaves.map((leaf, at) => [leaf, at]))
  /** For each of these leaves, the number of its rows of class 1 minus that of class 0. */
  const margins = new Int32Array(leaves.length)
  for (const [row, label] of rows.labels.entries()) {
    const at = placeOfLeaf.get(leafOf(tree, rows.x, row * d))
    if (at !== undefined) margins[at] += 2 * label - 1
  }
  yield* site.sum(margins)
  for (const [at, leaf] of leaves.entries()) if (margins[at] !== 0) tree.leaves.set(oneHot[Number(margins[at] > 0)], 2 * leaf)
  return tree
}

/**
 * Builds a tree in which each distinct point of `[m, d]` has a leaf that no other row reaches. It takes two nodes per value. Every leaf
 * gets the values `leaf`. A missing value equals only another missing value.
 */
export function lookupTree(points: Values, d: number, leaf: readonly number[]): Tree {
  const Kind = points.constructor as ValueKind
  const nodes = new TreeBuilder(leaf.length, Kind)
  const open = [{ slot: -1, column: 0, members: upTo(points.length / d) }]
  for (let next = open.pop(); next; next = open.pop()) {
    const { slot, column, members } = next
    if (members.length === 0 || column === d) {
      nodes.join(slot, nodes.leaf(...leaf))
      continue
    }
    const valueAt = (point: number): number =>
      Number.isNaN(points[point * d + column]) ? Number.POSITIVE_INFINITY : points[point * d + column]
    const middle = Float64Array.from(members, valueAt).sort()[members.length >> 1]
    const side = (sign: number): number[] => members.filter((point) => Math.sign(valueAt(point) - middle || 0) === sign)
    const isMissing = middle === Number.POSITIVE_INFINITY
    const lower = nodes.split(column, false, isMissing ? middle : numberBelow(middle, Kind))
    nodes.join(slot, lower / 2)
    open.push({ slot: lower, column, members: side(-1) })
    const equal = isMissing ? lower + 1 : nodes.split(column, false, middle)
    open.push({ slot: equal, column: column + 1, members: side(0) })
    if (isMissing) continue
    nodes.join(lower + 1, equal / 2)
    open.push({ slot: equal + 1, column, members: side(1) })
  }
  return nodes.tree()
}

/** The next lower number of this type, apart from subnormal float32 numbers, which some runtimes read as 0. */
function numberBelow(value: number, Kind: ValueKind): number {
  const unit = Kind === Float32Array ? 2 ** -24 : 2 ** -53
  return Kind.of(value - Math.max(Math.abs(value) * unit * (1 + 2 * unit), 2 ** -126))[0]
}
