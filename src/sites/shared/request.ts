/**
 * The requests of a coordinator. A request has names, numbers and graphs. It has no field for a file, an address or code, and
 * unknown fields are refused. Each site builds its own job from it.
 */
import * as v from 'valibot'
import { mostSites, name, token } from '../link/identity.ts'

export const most = { columns: 10_000, categories: 250, classes: 100, features: 100_000, steps: 10_000_000 } as const

export const text = (length: number) => v.pipe(v.string(), v.maxLength(length))
export const list = <Item extends v.GenericSchema>(item: Item, length: number) => v.pipe(v.array(item), v.maxLength(length))
export const count = v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(2 ** 31 - 1))
export const label = text(200)
const finite = v.pipe(v.number(), v.finite())
const positive = v.pipe(finite, v.gtValue(0))
const steps = v.pipe(count, v.maxValue(most.steps))
const plain = v.union([v.number(), v.nan(), v.boolean(), text(40), v.null()])

export const numbers = v.union([v.instance(Int32Array), v.instance(Float32Array), v.instance(Float64Array)])
export const tensors = v.record(label, v.strictObject({ shape: list(count, 8), values: v.union([numbers, v.instance(Uint8Array)]) }))

/** A column of text has its categories in `words`. A column of numbers has none. */
const column = v.strictObject({ name: label, words: v.optional(list(label, most.categories)), date: v.optional(text(20)) })
export type AgreedColumn = v.InferOutput<typeof column>

/** All that a site tells openly about a table. */
export const description = v.strictObject({
  columns: list(
    v.strictObject({
      ...column.entries,
      /** The column has no values, so its type is unknown. */
      isEmpty: v.optional(v.boolean()),
      /** With differential privacy, the lowest and the highest number in the owner's rules. */
      range: v.optional(v.tuple([finite, finite])),
    }),
    most.columns,
  ),
  /** The frequent values of the target, unless it has too many numbers. */
  classes: v.optional(list(label, most.classes)),
  /** For the rows that a request selects: how many the site trains on, and how many it holds out. */
  rows: v.optional(v.tuple([count, count])),
  leastCount: count,
})
export type Description = v.InferOutput<typeof description>

/** The rows of a request, and their agreed form. */
const selection = {
  table: name,
  columns: list(column, most.columns),
  /** Without `classes`, the target has values. */
  target: v.optional(v.strictObject({ name: label, classes: v.optional(list(label, most.classes)) })),
  /** The tenths of the rows that are held out. A finer choice would let two requests differ by a single row. */
  heldOut: v.pipe(count, v.maxValue(9)),
  leastCount: count,
  /** Each training spends this much of the budget for differential privacy. */
  epsilon: v.optional(positive),
}

/** The steps of preprocessing that treat each column separately, and need only its distribution. */
export const offeredSteps = [
  ...(['SimpleImputer', 'StandardScaler', 'OneHotEncoder', 'OrdinalEncoder'] as const),
  ...(['MinMaxScaler', 'RobustScaler', 'KBinsDiscretizer'] as const),
]

const preparation = v.strictObject({
  format: v.literal('tutti-preparation'),
  version: v.literal(1),
  sparseThreshold: finite,
  columns: list(column, most.columns),
  isNamed: v.literal(true),
  dtype: v.picklist(['float32', 'float64']),
  parts: list(
    v.strictObject({
      name: label,
      columns: list(count, most.columns),
      steps: list(
        v.strictObject({ kind: v.picklist(offeredSteps), options: v.looseObject({}), facts: list(v.unknown(), most.features) }),
        8,
      ),
    }),
    most.columns,
  ),
})

/** `modelFromJSON` checks the graph. */
const graph = v.looseObject({ name: label })
/** An optimiser or a schedule. */
const rule = v.looseObject({ kind: text(40) })

const network = v.strictObject({
  model: graph,
  /** The values of all parameters, except those that a pretrained model supplies. Without them, they are drawn from the seed. */
  values: v.optional(v.record(label, v.instance(Float32Array))),
  /** A model that each site has. `hash` covers its tokenizer and its frozen parameters, and `name` is only for messages. */
  pretrained: v.optional(v.strictObject({ name: label, hash: token })),
})
export type Network = v.InferOutput<typeof network>

const learning = { loss: text(40), metric: text(40), optimizer: rule, schedule: rule }

const training = v.strictObject({
  system: text(40),
  systemOptions: v.record(text(40), plain),
  seed: v.pipe(v.number(), v.safeInteger()),
  checkpointEverySeconds: v.pipe(finite, v.minValue(0)),
  job: v.variant('kind', [
    v.strictObject({
      kind: v.literal('fit'),
      maxSteps: steps,
      /** The weight of a row of each class, and the sum of the weights of all sites. */
      weights: v.optional(v.strictObject({ ofClasses: list(finite, most.classes), total: positive })),
      input: v.strictObject({
        categorical: v.optional(list(count, most.features)),
        monotonic: v.optional(list(finite, most.features)),
        prior: v.optional(v.union([list(finite, most.classes), numbers])),
        classWeights: v.optional(v.union([list(finite, most.classes), numbers])),
        initialCenters: v.optional(numbers),
        learning: v.optional(
          v.strictObject({ ...learning, model: graph, batchSize: count, partition: v.strictObject({ kind: v.literal('shared') }) }),
        ),
      }),
    }),
    v.strictObject({
      kind: v.literal('train'),
      network,
      until: v.strictObject({ steps: v.optional(steps), epochs: v.optional(v.pipe(positive, v.maxValue(most.steps))) }),
      ...v.partial(v.object({ ...learning, globalBatchSize: count, gradClipNorm: positive, gradClipValue: positive })).entries,
      optimizer: rule,
    }),
  ]),
})
export type Training = v.InferOutput<typeof training>

const prepared = { ...selection, preparation: list(preparation, 8) }

export const request = v.variant('task', [
  v.strictObject({ task: v.literal('describe'), table: name, target: v.optional(label), isPrivate: v.boolean() }),
  v.strictObject({ task: v.literal('count'), ...selection }),
  v.strictObject({ task: v.literal('summarise'), ...selection, rows: count, hasQuantiles: v.boolean() }),
  v.strictObject({ task: v.literal('train'), ...prepared, rows: list(count, mostSites), training }),
  v.strictObject({
    task: v.literal('score'),
    ...prepared,
    model: v.union([v.strictObject({ estimator: text(60), bytes: v.instance(Uint8Array) }), network]),
    /** The position of the most frequent class in the training rows, or their mean. */
    usual: finite,
    ranksColumns: v.boolean(),
  }),
])

export type Request = v.InferOutput<typeof request>
export type RequestFor<Task extends Request['task']> = Extract<Request, { readonly task: Task }>
export type Selection = Omit<RequestFor<'count'>, 'task'>
