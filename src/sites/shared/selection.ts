/** How a site describes its table, and how a request selects rows and columns of it. */
import * as v from 'valibot'
import { name } from '../link/identity.ts'
import { count, finite, label, list, most, positive, text } from './fields.ts'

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
      /** The unit or the currency sign that its numbers have in the file, unless a rule converts them. */
      unit: v.optional(text(20)),
      /** Most of its cells are conversations. */
      isChat: v.optional(v.boolean()),
      /** Its categories or classes include those in the owner's rules, which may be rare. */
      isDeclared: v.optional(v.boolean()),
      /** With differential privacy, the lowest and the highest number in the owner's rules. */
      range: v.optional(v.tuple([finite, finite])),
    }),
    most.columns,
  ),
  /** The frequent values of the target, unless it has too many numbers. */
  classes: v.optional(list(label, most.classes)),
  /** For each column that the request ignores: whether the site offers it. */
  offersIgnored: v.optional(list(v.boolean(), most.columns)),
  /** For the rows that a request selects: how many the site trains on, and how many it holds out. */
  rows: v.optional(v.tuple([count, count])),
  leastCount: count,
})
export type Description = v.InferOutput<typeof description>

/** The rows of a request, and their agreed form. */
export const selection = {
  table: name,
  /** `holds` tells a language model what a column has. Without it, the model learns running text. */
  columns: list(v.strictObject({ ...column.entries, holds: v.optional(v.picklist(['prompts', 'answers', 'tools'])) }), most.columns),
  /** Without `classes`, the target has values. */
  target: v.optional(v.strictObject({ name: label, classes: v.optional(list(label, most.classes)) })),
  /** The tenths of the rows that are held out. A finer choice would let two requests differ by a single row. */
  heldOut: v.pipe(count, v.maxValue(9)),
  leastCount: count,
  /** Each training spends this much of the budget for differential privacy. */
  epsilon: v.optional(positive),
}
export type Selection = v.InferOutput<v.StrictObjectSchema<typeof selection, undefined>>

/** The columns of a request, and then its target. */
export const columnsAndTarget = ({ columns, target }: Selection): AgreedColumn[] =>
  target ? [...columns, { name: target.name, words: target.classes }] : columns

/** The steps of preprocessing that treat each column separately, and need only its distribution. */
export const offeredSteps = [
  ...(['SimpleImputer', 'StandardScaler', 'OneHotEncoder', 'OrdinalEncoder'] as const),
  ...(['MinMaxScaler', 'RobustScaler', 'KBinsDiscretizer'] as const),
]

const preparation = v.strictObject({
  format: v.literal('tutti-preparation'),
  version: v.literal(1),
  sparseThreshold: finite,
  columns: list(
    v.strictObject({ ...column.entries, ignoresCase: v.optional(v.boolean()), takesAnyCase: v.optional(v.literal(true)) }),
    most.columns,
  ),
  gaps: v.optional(list(v.number(), most.columns)),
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

type Preparation = v.InferOutput<typeof preparation>

/**
 * The preprocessing of a request, for the hashes that name stored approvals and checkpoints. Its columns have the agreed categories, also
 * where no step reads them. They lack `ignoresCase`, because the rows already have the agreed spellings.
 */
export function effectOf({ columns, preparation: steps }: Selection & { readonly preparation: readonly Preparation[] }): object[] {
  const agreed = new Map(columns.map(({ name, words }) => [name, words]))
  const plain = ({ ignoresCase: _, ...column }: Preparation['columns'][number]) =>
    column.words?.length === 0 ? { ...column, words: agreed.get(column.name) ?? [] } : column
  return steps.map((step) => ({ ...step, columns: step.columns.map(plain) }))
}

export const prepared = { ...selection, preparation: list(preparation, 8) }

export const describeRequest = v.strictObject({
  task: v.literal('describe'),
  table: name,
  target: v.optional(label),
  /** The site does not describe these columns. */
  ignore: v.optional(list(label, most.columns)),
  /** The site describes only these columns and the target (default: all). */
  only: v.optional(list(label, most.columns)),
  isPrivate: v.boolean(),
})
export const countRequest = v.strictObject({
  task: v.literal('count'),
  ...selection,
  /** If present, the site sends only masked counts: of the words of these columns, and of the rows that are left out. */
  tally: v.optional(list(label, most.columns)),
})
