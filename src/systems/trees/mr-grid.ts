import { blockRange } from '../../base/block-range.ts'
import { requireClasses, rowWeights } from './parts/class-rows.ts'
import { committeeFrom, GrowingCommittee } from './parts/committee.ts'
import { noBetterThanGuessing, type Round, samme, type WeakLearner } from './parts/samme.ts'
import { eachValue, SortedColumns, type Stump, stumpFields, treeOfStump } from './parts/stumps.ts'
import { Tally } from './parts/tally.ts'
import { type ValueKind, widestKind } from './parts/value-kind.ts'
import { hasBlurred, losesRange } from '../../data/needs-float64.ts'
import { mapReduce, type MapReduceMaster } from '../../engine/map-reduce/map-reduce.ts'
import { mapReduceJob } from '../../engine/map-reduce/job.ts'
import type { Site, State } from '../../engine/roles/role.ts'
import { upTo } from '../../base/up-to.ts'
import { smallBlocks } from '../../engine/rows/split-reader.ts'
import { backups } from '../shared/backups-option.ts'
import { defineRoleSystem, option } from '../define.ts'
import { committeeSystem, learningRate } from './parts/vote-options.ts'

/** The number of terms that have one key in the job for the statistics. */
const termsPerKey = 1024

/** The classifier of one category, with its error on the training rows. */
const classifier = { error: 'float64', stumps: [{ ...stumpFields, alpha: 'float64' }] } as const
/** The best stump of some terms, with its class for each row. */
const candidate = { ...stumpFields, margin: 'float64', predicted: 'int32[]' } as const

/**
 * Use this system to classify texts, or other sparse rows, into many categories. It boosts one classifier for each category, as MapReduce
 * tasks on a grid whose workers keep an index of the terms. A step is one category.
 *
 *   job 1   map(block of documents) → the number of documents with each term;  reduce: sum
 *           the master drops the rare terms
 *   job 2   map(category c) → F_c = Σ_t α_t·h_t, AdaBoost with stumps for c against the rest;  reduce: collect
 *           one category per worker, until all are done
 *   H(x) = argmax_c F_c(x)
 *
 * With `parallel: 'terms'`, each worker indexes only its share of the terms, and the model is the same. The master boosts, with one job per
 * round: map(terms) → their best stump;  reduce: the best of these.
 */
export const boostMrGrid = defineRoleSystem({
  ...committeeSystem,
  id: 'boost-mr-grid',
  title: 'Boosting for text categories on MapReduce',
  module: import.meta.url,
  summary: 'A master assigns the categories to workers, and each boosts the classifier of one category against the rest.',
  reference: {
    authors: 'Sarnovsky, Vronc',
    title: 'Distributed boosting algorithm for classification of text documents',
    venue: 'IEEE Symposium on Applied Machine Intelligence and Informatics',
    year: 2014,
  },
  isFromAbstract: true,
  rung: 'bit',
  evaluates: 'the mean training error of the categories so far, each against the rest',
  bytesPerStep:
    '(32 + 56T)/p for a classifier of T stumps, plus (d + 64 + 16p)/p to assign it, if every worker gets a category; once before, about 4d for the statistics',
  faultOutcome: 3,
  workloads: ['boosting/reuters', 'boosting/ohsumed', 'boosting/waveform'],
  deviations: [
    'The paper is known to us only by its three steps: statistics, division into jobs, and collection of the classifiers. The details are our reading.',
    'A document has one category, and the highest score wins. So the workloads use the documents of Reuters-21578 and Ohsumed that have one label.',
    'The weak classifiers are stumps with the least weighted error.',
  ],
  tuning:
    'Workers beyond one per category stay idle. Raise `rounds` if the error is high, and `minDocuments` to save time. If the index is too large for one worker, set `parallel` to `terms`, which sends the weights of all rows in every round.',
  rows: 'splits',
  mayLose: true,
  hasCompanion: () => true,
  takesSparse: true,
  takesWeights: true,
  options: {
    rounds: option.integer({ default: 50, min: 1, doc: 'T, maximum number of stumps per category' }),
    learningRate,
    minDocuments: option.integer({ default: 2, min: 1, doc: 'a term is used only if at least this number of rows have it' }),
    parallel: option.choice(['categories', 'terms'], { default: 'categories', doc: 'what the workers divide' }),
    backups,
  },
  metric: { name: 'error', better: 'lower' },
  roles: {
    *site(site) {
      requireClasses(site)
      const { rows: n, width: d, classes: K, options, resumed } = site
      const gridSize = Math.max(1, site.worldSize - 1)
      const range = { start: 0, end: n }
      const data = site.readSplit(range, 'targets')
      const Kind = kindOf(site)
      const weights = rowWeights({ ...site, data, range })
      const labelsOf = (category: number) => (data.targets as Int32Array).map((own) => Number(own === category))
      /** This worker's cache of the grid, for each share of the terms that it has needed. */
      const indexes: SortedColumns[] = []
      const indexOf = (isUsed: Uint8Array, share = 0, shares = 1) => (indexes[share] ??= indexOfShare(site, Kind, isUsed, share, shares))

      const statistics = mapReduceJob({
        name: 'statistics',
        pair: { key: 'int32', documents: 'int32[]' },
        output: { documents: 'int32[]' },
        map(split) {
          const documents = new Int32Array(d)
          eachValue(inBlocks(site, blockRange(n, gridSize, split)), (_, term) => documents[term]++)
          return upTo(Math.ceil(d / termsPerKey)).map((key) => ({
            key,
            documents: documents.subarray(key * termsPerKey, (key + 1) * termsPerKey),
          }))
        },
        reduce: (_, pairs) => ({
          documents: pairs[0].documents.map((_, at) => pairs.reduce((sum, { documents }) => sum + documents[at], 0)),
        }),
      })
      const categories = mapReduceJob({
        name: 'categories',
        broadcast: { first: 'int32', isUsed: 'uint8[]' },
        pair: { key: 'int32', ...classifier },
        output: classifier,
        map(split, { first, isUsed }) {
          const labels = labelsOf(first + split)
          const { add, result } = growingClassifier(labels, weights)
          for (const round of samme(stumpLearner(indexOf(isUsed), labels), weights.slice(), options.learningRate, options.rounds))
            add(round)
          return [{ key: first + split, ...result() }]
        },
        reduce: (_, [{ error, stumps }]) => ({ error, stumps }),
      })
      const terms = mapReduceJob({
        name: 'terms',
        broadcast: { category: 'int32', current: 'float64[]', isUsed: 'uint8[]' },
        pair: { key: 'int32', ...candidate },
        output: candidate,
        map(split, { category, current, isUsed }) {
          const index = indexOf(isUsed, split, gridSize)
          const stump = index.bestStump(current, labelsOf(category))
          const column = site.data.sparse ? stump.column : split + stump.column * gridSize
          return [{ key: 0, ...stump, column, predicted: index.classesOf(stump, new Int32Array(n)) }]
        },
        reduce: (_, stumps) => stumps.toSorted((a, b) => b.margin - a.margin || a.column - b.column)[0],
      })

      return yield* mapReduce(site, [statistics, categories, terms], lead, { backups: site.options.backups })

      function* boostByTerms(master: MapReduceMaster, category: number, isUsed: Uint8Array) {
        const [labels, current] = [labelsOf(category), weights.slice()]
        const { add, result } = growingClassifier(labels, weights)
        for (let t = 0; t < options.rounds; t++) {
          const found = yield* master.run(terms, {
            splits: gridSize,
            partitions: 1,
            pinned: true,
            broadcast: { category, current, isUsed },
          })
          const { predicted, ...hypothesis } = found.get(0)!
          const [round] = samme({ labels, classes: 2, learn: () => ({ hypothesis, predicted }) }, current, options.learningRate, 1)
          if (round === undefined) break
          add(round)
        }
        return new Map([[category, result()]])
      }

      function* lead(master: MapReduceMaster) {
        const committee = new GrowingCommittee(resumed && committeeFrom(resumed))
        const errors = Array.from((resumed?.['errors'].values as Float64Array | undefined) ?? [])
        const state = (): State => ({ ...committee.state, errors: { shape: [errors.length], values: Float64Array.from(errors) } })
        const counts = [...(yield* master.run(statistics, { splits: gridSize })).values()].flatMap(({ documents }) => [...documents])
        const isUsed = Uint8Array.from(counts, (count) => Number(count >= options.minDocuments))
        const end = Math.min(K, site.maxSteps)
        for (let goesOn = true; goesOn && errors.length < end; goesOn = yield* site.save(state)) {
          const job = { splits: Math.min(gridSize, end - errors.length), broadcast: { first: errors.length, isUsed } }
          const learning = options.parallel === 'terms' ? boostByTerms(master, errors.length, isUsed) : master.run(categories, job)
          for (const [category, { error, stumps }] of yield* learning) {
            for (const stump of stumps) committee.add([treeOfStump(stump, leavesFor(category, K), Kind)], stump.alpha)
            errors.push(error)
            site.report(errors.length, errors.reduce((a, b) => a + b) / errors.length)
          }
        }
        if (committee.size === 0) throw noBetterThanGuessing('boost-mr-grid')
        return { state: state() }
      }
    },
  },
})

/** Indexes every `shares`-th term. Dense rows are narrowed to those terms, so that the index keeps its compact form, and numbers them from 0. */
function indexOfShare(site: Site, Kind: ValueKind, isUsed: Uint8Array, share: number, shares: number): SortedColumns {
  if (site.data.sparse || shares === 1) {
    const isIndexed = isUsed.map((used, term) => (term % shares === share ? used : 0))
    return new SortedColumns(inBlocks(site), Kind, isIndexed)
  }
  const ofShare = isUsed.filter((_, term) => term % shares === share)
  const width = ofShare.length
  const readSplit: Site['readSplit'] = (numbers) => {
    const whole = site.readSplit(numbers)
    const features = whole.features.slice(0, whole.rows * width)
    for (let row = 0; row < whole.rows; row++)
      for (let at = 0; at < width; at++) features[row * width + at] = whole.features[row * whole.width + share + at * shares]
    return { ...whole, width, features }
  }
  return new SortedColumns(inBlocks({ ...site, width, readSplit }), Kind, ofShare)
}

/** Reads documents in small blocks, because a worker keeps only its index. Only a large index is worth reading single rows again. */
function inBlocks({ readSplit, rows, width, data }: Site, range = { start: 0, end: rows }) {
  function* blocks() {
    for (const some of smallBlocks(data, range)) yield readSplit(some)
  }
  const row = (at: number) => readSplit({ start: at, end: at + 1 })
  return { rows: range.end - range.start, width, blocks, ...(rows * width > 2 ** 20 && { row }) }
}

/** `valueKindOf` for rows that are read in blocks. */
function kindOf(site: Site): ValueKind {
  if (widestKind(site.featureDtype) === 'float32') return Float32Array
  const { scale, shift } = site.data
  function* values() {
    for (const { sparse, features } of inBlocks(site).blocks())
      yield sparse?.values.subarray(sparse.starts[0], sparse.starts.at(-1)) ?? features
  }
  for (const some of values()) if (hasBlurred(some, scale, shift)) return Float64Array
  return losesRange(values(), site.isSparse ? 1 : site.width, undefined, scale, shift) ? Float64Array : Float32Array
}

/** Collects the rounds of one category. */
function growingClassifier(labels: Int32Array, weights: Float64Array) {
  const tally = new Tally({ labels, classes: 2, weights })
  const stumps: (Stump & { readonly alpha: number })[] = []
  const add = ({ hypothesis, predicted, alpha }: Round<Stump>): void => {
    tally.add(predicted, alpha)
    stumps.push({ ...hypothesis, alpha })
  }
  return { add, result: () => ({ error: tally.error, stumps }) }
}

function stumpLearner(index: SortedColumns, labels: Int32Array): WeakLearner<Stump> {
  const predicted = new Int32Array(labels.length)
  return {
    labels,
    classes: 2,
    learn(weights) {
      const hypothesis = index.bestStump(weights, labels)
      return { hypothesis, predicted: index.classesOf(hypothesis, predicted) }
    },
  }
}

/**
 * The leaves with which a stump votes against and for a category. They differ from equal shares by the same amount, and treat all other
 * categories alike, so the category with the highest F_c gets the largest share of the vote.
 */
function leavesFor(category: number, K: number): number[][] {
  const step = K > 1 ? 1 / K : 0
  return [-step, step].map((change) => upTo(K).map((c) => 1 / K + (c === category ? change : -change / (K - 1))))
}
