import { blockRange } from '../../base/block-range.ts'
import { ConfigError } from '../../base/errors.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'
import { RowBuffers } from './parts/row-buffers.ts'
import type { HoeffdingModel } from './parts/hoeffding-model.ts'
import { LeafStatistics, type TableShape } from './parts/leaf-statistics.ts'
import { betterSplit, type Split, SplitSearch } from './parts/split-search.ts'
import { rankTree, type Subtree } from '../../engine/roles/rank-tree.ts'
import { defineRecord, type RecordOf } from '../../engine/roles/records.ts'
import type { State, Task } from '../../engine/roles/role.ts'
import { defineMessages, type TypedMessages } from '../../engine/roles/typed-messages.ts'
import { option, type OptionValues } from '../define.ts'
import { defineStreamSystem } from './parts/define-stream.ts'
import { hoeffdingSystem, openModel, startingShape, treeOptions } from './parts/hoeffding-parts.ts'
import type { StreamBlock, StreamLearner, StreamSite } from './parts/stream-code.ts'

const options = {
  ...treeOptions,
  delay: option.integer({
    default: 0,
    min: 0,
    doc: 'number of rows that pass while a split is decided; 0: the stream waits',
  }),
  buffer: option.integer({ default: 0, min: 0, doc: 'number of rows that a leaf stores during the delay; it sheds the others' }),
}
type Site = StreamSite<OptionValues<typeof options>>

const split = {
  gain: 'float64',
  secondGain: 'float64',
  value: 'float64',
  column: 'int32',
  test: 'int32',
  missing: 'int32',
  counts: 'float64[]',
} as const
const columns = { classes: 'int32', categories: 'int32[]', leaves: 'int32[]', records: 'float64[]' } as const
const kinds = {
  rows: { leaves: 'int32[]' },
  likelihoods: { values: 'float64[]' },
  compute: { leaf: 'int32' },
  result: split,
  drop: { leaves: 'int32[]' },
  widen: { classes: 'int32', categories: 'int32[]' },
  end: {},
  columns,
  replay: { leaf: 'int32', leaves: 'int32[]' },
} as const
const messages = defineMessages(kinds)
type Post = TypedMessages<typeof kinds>
const decisions = defineRecord('decisions', { leaf: 'int32', row: 'float64', ...split })
const columnBlocks = defineRecord('columns', columns)

/** In the message `rows`, this stands for a leaf that does not collect. A row that is only predicted has the code −2 − leaf. */
const resting = -1

/**
 * Use this system to grow a Hoeffding tree with several workers, on a stream that has hundreds of columns or more.
 *
 *   model aggregator (rank 0), which has the tree       local statistics (every worker), each for a block of columns
 *     sort each row into its leaf l      ── rows ──▶      add the row to the statistics of l
 *     every n_min rows of l              ── compute ─▶    find the two best columns
 *     take the two best of all           ◀─ result ──
 *     if the bound allows it, split l    ── drop ──▶      free the statistics of l
 *
 * With `delay` 0, the stream waits for each decision, and the tree is that of `st-vfdt`. Otherwise the rows that reach l in the meantime
 * are shed, as in the paper's variant wok. With `buffer` z, each worker stores its columns of the first z such rows. After the decision,
 * l or its new children learn from them. This is our reading of the variant wk(z).
 */
export const stVht = defineStreamSystem({
  ...hoeffdingSystem,
  id: 'st-vht',
  title: 'Vertical Hoeffding tree',
  module: import.meta.url,
  summary:
    'One worker has the tree. The statistics of its leaves are divided among the workers by columns, and so is the search for splits.',
  reference: {
    authors: 'Kourtellis, De Francisci Morales, Bifet, Murdopo',
    title: 'VHT: Vertical Hoeffding tree',
    venue: 'IEEE Big Data',
    year: 2016,
    url: 'https://arxiv.org/abs/1607.08325',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '`delay` rows',
  bytesPerStep:
    '(4 + 8K)·(p−1)/p per row for K classes (without 8K for majority leaves); (40 + 16K)·(p−1)/p per attempt with two branches; 4(p−1)/p per split and per buffered row',
  workloads: ['hoeffding/waveform', 'hoeffding/mnist', 'hoeffding/sea'],
  deviations: [
    'Every worker reads the rows itself, so the aggregator sends only their leaves.',
    'Rows are dense, so fixed blocks of columns balance the load. The paper assigns each pair of leaf and column by a hash. Rank 0 has a block, too.',
    'For naive Bayes in the leaves, the workers also return the likelihoods of their columns.',
    'The messages follow a tree of the workers, in which each combines the answers of up to four others.',
    'The time of a decision is counted in rows, so that a run can be repeated.',
    'A leaf learns from its buffer only after the decision, even if it does not split. Rows that are still buffered at the end of the stream are not in the model.',
  ],
  recovery: { fixedWorkers: 'each worker has the statistics of its columns' },
  tuning:
    'With fewer than about 100 columns per worker, `st-vfdt` is faster. On a slow network, raise `blockRows`, and set `delay` and `leafPrediction=mc`. With `buffer` equal to `delay`, no row is shed. The other options are those of `st-vfdt`.',
  predictedBy: 'rank 0',
  outboxBytes: 2 ** 20,
  options,
  open: (site, saved) => (site.rank === 0 ? new Aggregator(site, saved) : localStatistics(site, saved)),
})

/** An attempt to split a leaf. It is decided when the stream has reached `row`. */
interface Attempt {
  readonly leaf: number
  readonly row: number
  split: Split
  /** Whether `split` is still the best of rank 0 alone. */
  isOpen: boolean
}

class Aggregator implements StreamLearner {
  readonly #site: Site
  readonly #post: Post
  readonly #children: readonly Subtree[]
  readonly #model: HoeffdingModel
  readonly #buffers: RowBuffers
  readonly #attempts: Attempt[]
  /** The code of each row of the block in the message `rows`, and its leaf. */
  #codes = new Int32Array()
  #leaves = new Int32Array()
  #likelihoods = new Float64Array()
  /** The ranges of rows that are sent, but not yet predicted and counted. `countReplayed` counts the rows replayed after one. */
  readonly #sent: { readonly start: number; readonly end: number; countReplayed?: () => void }[] = []

  constructor(site: Site, saved: State | undefined) {
    const { buffer, delay } = site.options
    if (buffer > 0 && delay === 0) throw new ConfigError('st-vht: buffer has no effect — expected a delay above 0, got 0 (set delay)')
    this.#site = site
    // The aggregator stores all columns, because it must sort the rows again.
    this.#buffers = new RowBuffers(buffer, { start: 0, end: site.width }, saved)
    this.#post = messages.on(site)
    this.#children = rankTree(site).children
    this.#model = openModel(site, saved, blockRange(site.width, site.worldSize, 0))
    this.#attempts = decisions.fromState(saved).map(({ leaf, row, ...best }) => ({ leaf, row, split: best, isOpen: false }))
  }

  *process(block: StreamBlock): Task {
    const model = this.#model
    const { tree, statistics } = model
    const attempts = this.#attempts
    for (let start = 0; start < block.rows;) {
      if (model.needsUpkeep(block, start)) {
        yield* this.#receive(block, start)
        while (attempts.length > 0) yield* this.#decide(block)
        yield* this.#tell('drop', { leaves: Int32Array.from(model.upkeep(block, start)) })
        yield* this.#tell('widen', tree.shape)
      }
      const { end, due } = this.#sort(block, start)
      const codes = this.#codes.subarray(start, end)
      yield* this.#tell('rows', { leaves: codes })
      if (due !== undefined) yield* this.#tell('compute', { leaf: due })
      const likelihoods = tree.needsLikelihoods ? this.#likelihoods.subarray(start * statistics.classes) : undefined
      addRows(statistics, this.#buffers, block, start, codes, likelihoods)
      this.#sent.push({ start, end })
      const row = block.first + end + this.#site.options.delay
      if (due !== undefined) attempts.push({ leaf: due, row, split: model.search.best(statistics, due), isOpen: true })
      if (attempts[0]?.row === block.first + end) yield* this.#decide(block)
      start = end
    }
    yield* this.#receive(block, block.rows)
    for (const attempt of attempts) yield* this.#complete(attempt)
    yield* this.#tell('end', {})
    model.rows = block.first + block.rows
  }

  /** Sorts rows into their leaves, until a leaf is due, an attempt must be decided, or the model needs upkeep. */
  #sort(block: StreamBlock, start: number): { readonly end: number; readonly due?: number } {
    const model = this.#model
    const { tree, width } = model
    const attempts = this.#attempts
    if (start === 0) this.#makeRoom(block.rows)
    const limit = Math.min(block.rows, (attempts[0]?.row ?? Number.POSITIVE_INFINITY) - block.first)
    for (let row = start; row < limit; row++) {
      if (row > start && model.needsUpkeep(block, row)) return { end: row }
      const leaf = tree.leafOf(block.features, row * width)
      let learns = !Number.isNaN(block.targets[row])
      for (let i = 0; i < attempts.length; i++) if (attempts[i].leaf === leaf) learns = false
      this.#leaves[row] = leaf
      this.#codes[row] = !tree.collects(leaf) ? resting : learns ? leaf : -2 - leaf
      if (this.#codes[row] >= 0 && tree.isDue(leaf)) return { end: row + 1, due: leaf }
    }
    return { end: limit }
  }

  #makeRoom(rows: number): void {
    const { classes } = this.#model.statistics
    if (this.#likelihoods.length >= rows * classes && this.#codes.length >= rows) return
    this.#codes = new Int32Array(rows)
    this.#leaves = new Int32Array(rows)
    this.#likelihoods = new Float64Array(rows * classes)
  }

  *#decide(block: StreamBlock): Task {
    const { tree, statistics } = this.#model
    const attempt = this.#attempts.shift() as Attempt
    yield* this.#receive(block, attempt.row - this.#site.options.delay - block.first)
    yield* this.#complete(attempt)
    tree.decide(attempt.leaf, attempt.split)
    const leaves = Int32Array.from(tree.takeDropped())
    statistics.drop(leaves)
    if (leaves.length > 0) yield* this.#tell('drop', { leaves })
    yield* this.#replay(attempt.leaf)
  }

  /** Sorts the buffered rows of a leaf into the current tree, and lets all workers add them. */
  *#replay(leaf: number): Task {
    const { tree, statistics } = this.#model
    const rows = this.#buffers.take(leaf)
    if (rows.length === 0) return
    const reached = new Int32Array(rows.map((row) => tree.leafOf(row, 1)))
    const leaves = reached.map((each) => (tree.collects(each) ? each : resting))
    yield* this.#tell('replay', { leaf, leaves })
    addBuffered(statistics, rows, leaves)
    // If a grace period ends here, the attempt starts with the next row of that leaf.
    for (const each of leaves) if (each !== resting && tree.isDue(each)) tree.isDue(each, tree.rules.gracePeriod - 1)
    const count = (): void => {
      for (const [at, row] of rows.entries()) tree.count(reached[at], row[0], 1, 0, 0)
    }
    // A row must be predicted before it is counted.
    const last = this.#sent.at(-1)
    if (last) last.countReplayed = count
    else count()
  }

  /** Adds the results of the other workers to an attempt. */
  *#complete(attempt: Attempt): Task {
    if (attempt.isOpen) attempt.split = yield* bestSplit(this.#post, this.#children, attempt.split)
    attempt.isOpen = false
  }

  /** Sums the likelihoods of the sent rows before row `until`. The tree then predicts and counts these rows. */
  *#receive(block: StreamBlock, until: number): Task {
    const { tree, statistics } = this.#model
    const likelihoods = this.#likelihoods
    for (; this.#sent[0]?.end <= until; this.#sent.shift()) {
      const { start, end, countReplayed } = this.#sent[0]
      if (tree.needsLikelihoods) yield* addLikelihoods(this.#post, this.#children, likelihoods, start * statistics.classes)
      for (let row = start; row < end; row++) {
        const [leaf, code] = [this.#leaves[row], this.#codes[row]]
        const predicted = tree.predict(leaf, tree.needsLikelihoods && code !== resting ? likelihoods : undefined, row * statistics.classes)
        block.predictions[row] = predicted
        block.details[row] = tree.probabilities[predicted]
        if (Number.isNaN(block.targets[row])) continue
        // For a buffered row, only the success of the predictions counts now.
        if (code >= resting || this.#site.options.buffer > 0) tree.count(leaf, block.targets[row] | 0, Number(code >= resting))
      }
      countReplayed?.()
    }
  }

  /** Sends a message to the children, which pass it on to all other workers. */
  *#tell<K extends keyof typeof kinds>(kind: K, fields: RecordOf<(typeof kinds)[K]>): Task {
    for (const child of this.#children) yield* this.#post.send(child.start, kind, ...([fields] as never))
  }

  state(): State {
    const attempts = this.#attempts.map(({ leaf, row, split: best }) => ({ ...best, leaf, row }))
    return { ...this.#model.state(), ...decisions.toState(attempts), ...this.#buffers.state() }
  }

  /** Joins the statistics of all columns. */
  *model(): Task<State> {
    const model = this.#model
    return model.state(yield* joinedColumns(this.#site, model.tree.shape, model.statistics))
  }
}

/** The workers other than rank 0. They know nothing about the tree except the numbers of its leaves. */
function localStatistics(site: Site, saved: State | undefined): StreamLearner {
  const post = messages.on(site)
  const { send, receive } = post
  const { parent = 0, children } = rankTree(site)
  const [restored] = columnBlocks.fromState(saved)
  let shape: TableShape = restored ?? startingShape(site)
  const statistics = columnsFrom(
    restored ?? { ...shape, leaves: new Int32Array(), records: new Float64Array() },
    blockRange(site.width, site.worldSize, site.rank),
  )
  const buffers = new RowBuffers(site.options.buffer, statistics.columns, saved)
  const search = new SplitSearch(site.options)
  const usesBayes = site.options.leafPrediction !== 'mc'
  let likelihoods = new Float64Array()
  const packed = (of: LeafStatistics) => ({ ...shape, leaves: of.leaves, records: of.pack(of.leaves) })
  return {
    *process(block) {
      for (let start = 0; ;) {
        const message = yield* receive(['rows', 'compute', 'drop', 'replay', 'widen', 'end'], parent)
        for (const child of children) yield* send(child.start, message.kind as 'rows', message as never)
        if (message.kind === 'end') return
        if (message.kind === 'compute')
          yield* send(parent, 'result', yield* bestSplit(post, children, search.best(statistics, message.leaf)))
        else if (message.kind === 'drop') statistics.drop(message.leaves)
        else if (message.kind === 'replay') addBuffered(statistics, buffers.take(message.leaf), message.leaves)
        else if (message.kind === 'widen') {
          shape = { classes: message.classes, categories: message.categories.slice() }
          statistics.widen(shape)
        } else {
          const length = message.leaves.length * statistics.classes
          if (likelihoods.length < length) likelihoods = new Float64Array(length)
          addRows(statistics, buffers, block, start, message.leaves, usesBayes ? likelihoods : undefined)
          start += message.leaves.length
          if (!usesBayes) continue
          yield* addLikelihoods(post, children, likelihoods, 0)
          yield* send(parent, 'likelihoods', { values: likelihoods.subarray(0, length) })
        }
      }
    },
    state: () => ({ ...columnBlocks.toState([packed(statistics)]), ...buffers.state() }),
    *model() {
      yield* send(parent, 'columns', packed(children.length > 0 ? yield* joinedColumns(site, shape, statistics) : statistics))
      return {}
    },
  }
}

/** Adds the rows from `start` on to the statistics or buffers of their leaves. Before each row, it writes the likelihoods of its classes. */
function addRows(
  statistics: LeafStatistics,
  buffers: RowBuffers,
  block: StreamBlock,
  start: number,
  codes: Int32Array,
  likelihoods?: Float64Array,
) {
  const { features, targets } = block
  for (let i = 0; i < codes.length; i++) {
    const code = codes[i]
    if (code === resting) continue
    const records = statistics.of(code < 0 ? -2 - code : code)
    const at = (start + i) * statistics.width + statistics.columns.start
    if (likelihoods) statistics.logLikelihoods(records, features, at, likelihoods, i * statistics.classes)
    if (code >= 0) statistics.add(records, (targets[start + i] | 0) * statistics.stride, features, at)
    else buffers.add(-2 - code, block, start + i, statistics.width)
  }
}

function addBuffered(statistics: LeafStatistics, rows: readonly Float64Array[], leaves: Int32Array): void {
  for (const [at, row] of rows.entries())
    if (leaves[at] !== resting) statistics.add(statistics.of(leaves[at]), row[0] * statistics.stride, row, 1)
}

/** The best of a worker's own split and those that its children report. */
function* bestSplit(post: Post, children: readonly Subtree[], own: Split): Task<Split> {
  let best = own
  for (const child of children) best = betterSplit(best, yield* post.receive('result', child.start))
  return best
}

/** Adds the next likelihoods of each child to those from `into[at]` on. */
function* addLikelihoods(post: Post, children: readonly Subtree[], into: Float64Array, at: number): Task {
  for (const child of children) {
    const { values } = yield* post.receive('likelihoods', child.start)
    for (let i = 0; i < values.length; i++) into[at + i] += values[i]
  }
}

/** The statistics of a worker and of all workers below it. */
function* joinedColumns(site: Site, shape: TableShape, own: LeafStatistics): Task<LeafStatistics> {
  const tree = rankTree(site)
  const firstColumn = (rank: number): number => blockRange(site.width, site.worldSize, rank).start
  const columnsOf = ({ start, end }: Subtree): RowRange => ({ start: firstColumn(start), end: firstColumn(end) })
  const all = new LeafStatistics(shape, columnsOf(tree))
  all.copyColumns(own)
  for (const child of tree.children)
    all.copyColumns(columnsFrom(yield* messages.on(site).receive('columns', child.start), columnsOf(child)))
  return all
}

/** The statistics of some columns, from their packed form. */
function columnsFrom(packed: RecordOf<typeof columns>, range: RowRange): LeafStatistics {
  const statistics = new LeafStatistics(packed, range)
  statistics.unpack(packed.leaves, packed.records)
  return statistics
}
