/** Chooses the preprocessing of a table. docs/estimators/automatic.md lists what each kind of column becomes. */
import { isDataset } from '../dataset.ts'
import { datePairs, type DatePart, datePartOfAll } from '../dates/date-parts.ts'
import { cutRange, rowLength } from '../disk/lazy-tensor.ts'
import { codesPart } from './declared-codes.ts'
import { type ColumnKind, columnKinds, presentIn } from './column-kinds.ts'
import { type ColumnSteps, ColumnTransformer } from './column-transformer.ts'
import { DateDifference, DateParts, MissingIndicator } from './derived-columns.ts'
import { embeddingSteps } from './embedding/embedding-steps.ts'
import { targetOf } from './fit-target.ts'
import { plainPreparation } from './plain-preparation.ts'
import { MinMaxScaler } from './min-max-scaler.ts'
import { OneHotEncoder } from './one-hot-encoder.ts'
import { OrdinalEncoder } from './ordinal-encoder.ts'
import { classCounts } from '../rows/class-counts.ts'
import { ifLarge } from './passes/unsplit.ts'
import { SimpleImputer } from './simple-imputer.ts'
import { StandardScaler } from './standard-scaler.ts'
import { StringEncoder } from './string-encoder.ts'
import { type Table, type TableRows, tableOf } from './table.ts'
import { TargetEncoder } from './target-encoder.ts'
import { type AutomaticTarget, mayHaveGaps, tellingGaps } from './telling-gaps.ts'
import { tellingIds } from './telling-ids.ts'
import { wordsIn } from './terms.ts'
import { TfidfVectorizer } from './tfidf-vectorizer.ts'
import type { Transformer } from './transformer.ts'
import { withTexts } from '../splits/kept-texts.ts'
import { hidesRowsOf } from './private-values.ts'
import { fileColumns, filesAdvice } from './file-columns.ts'
import { personColumns } from './persons.ts'
import { usualRowRules } from '../row-rules.ts'
import { DataError } from '../../base/errors.ts'

/**
 * The input that a model needs: `scaled` numbers with one-hot categories, `shares` (numbers from 0 to 1) with one-hot categories, or
 * unscaled numbers with category `codes`. Missing values are filled, except for `codes and gaps`.
 */
export type Taken = 'scaled' | 'shares' | 'codes' | 'codes and gaps'

/**
 * Linear models and naive Bayes do best with a sparse column for each word and category. Other models get few dense columns. A search also
 * tries trees on `lean codes`, where a column of words gives one plain number, its rank in sorted order. Trees overfit the other encodings of some tables.
 */
export type ModelInput = Taken | 'sparse' | 'sparse shares' | 'lean codes'

/** The text columns that become embeddings, by their positions, and the name of the encoder. */
export interface Embedded {
  readonly model: string
  readonly columns: readonly number[]
  /** Whether the encoder is read with only its basic settings. */
  readonly isBasic?: boolean
}

/** The facts about a model that decide how columns are encoded. */
interface Encodings {
  readonly isForTrees: boolean
  readonly isLean: boolean
  readonly isWide: boolean
  /** The steps that fill and scale numbers. */
  readonly numbers: readonly Transformer[]
  readonly target: AutomaticTarget | null
  readonly hidesRows: boolean
}

/** A target encoding has a column for each class, so it is left out above this number. */
const mostClasses = 20
/** The number of sparse columns that the words of all columns share. Their categories have as many. */
const mostSparse = 20_000
/** With fewer rows, a linear model of values overfits the columns of single words. */
const fewestRowsForTerms = 2000
/** The categories of one column for trees, and for other models without sparse input. */
const [mostCodes, mostOneHot] = [250, 100]

/** Returns the unfitted preprocessing of a table. The training rows must go through `fitTransform`, because some steps use the target. */
export function automaticPreparation(
  rows: TableRows,
  takes: ModelInput = 'scaled',
  embedded?: Embedded,
  target = ownTarget(rows),
  rules = usualRowRules,
): ColumnTransformer {
  // A recommender needs exactly one code for each user and each item.
  if (takes === 'codes') return plainPreparation(rows, takes, embedded, rules)
  const table = tableOf(rows)
  const judged = columnKinds(table)
  const hidesRows = hidesRowsOf(table, rules)
  const persons = hidesRows ? personColumns(table) : []
  const paths = rules.dropsPaths ? fileColumns(table) : []
  const skipped = [...(embedded?.columns ?? []), ...persons, ...paths]
  const places = (...kinds: ColumnKind[]): number[] =>
    judged.flatMap(({ kind }, at) => (kinds.includes(kind) && !skipped.includes(at) ? [at] : []))
  const isLean = takes === 'lean codes'
  const isForTrees = isLean || takes === 'codes and gaps'
  const scaler = takes.endsWith('shares')
    ? new MinMaxScaler({ clip: true, ...(hidesRows && { hideExtremes: true }) })
    : new StandardScaler()
  const numbers = isForTrees ? [] : [new SimpleImputer(), scaler]
  const encodings = { isForTrees, isLean, isWide: takes.startsWith('sparse'), numbers, target, hidesRows }
  const numeric = [...new Set([...places('number', 'code', 'date'), ...tellingIds(table, target).filter((at) => !skipped.includes(at))])]
  const many = places('code', 'many categories', 'text')
  const needsOnlyCodes =
    (isForTrees || encodings.isWide) && ifLarge(rows) ? places('many categories').filter((at) => hasFrequentCodes(table, at)) : []
  const spelled = places('many categories', 'text').filter((at) => !needsOnlyCodes.includes(at))
  const gaps = mayHaveGaps(rows) ? [...numeric, ...(isForTrees ? places('category') : [])] : []
  const takesTerms = encodings.isWide && (target?.hasClasses !== false || table.rows >= fewestRowsForTerms)
  const pooling = hidesRows && ({ handleUnknown: 'infrequent_if_exist', hideRare: true } as const)
  const entries: ColumnSteps[] = [
    ['numbers', isForTrees ? 'passthrough' : numbers, numeric],
    ...dateSteps(table, encodings),
    // Trees see for themselves whether gaps go with the target.
    ['missing', new MissingIndicator(), tellingGaps(table, gaps, isForTrees ? null : target)],
    [
      isForTrees && !isLean ? codesPart : 'words',
      isForTrees ? new OrdinalEncoder({ unknownValue: Number.NaN, ...pooling }) : new OneHotEncoder({ ...pooling }),
      places('category'),
    ],
    ...many.flatMap((at) => categorySteps(table, at, encodings, many.length)),
    ...(isLean ? [] : spelled).map((at) => stringSteps(at, takes, encodings)),
    ...(takesTerms ? places('text').flatMap((at) => termSteps(table, at, many.length, encodings)) : []),
    ...embeddingSteps(takes, embedded),
  ]
  const isEmpty = entries.every(([, , columns]) => (columns as readonly number[]).length === 0)
  if (isEmpty && paths.length > 0)
    throw new DataError(
      `data: ${table.columns[paths[0]].name} names files, and no other column is left — expected features (${filesAdvice})`,
    )
  if (isEmpty && persons.length > 0) {
    const { name } = table.columns[persons[0]]
    throw new DataError(
      `data: ${name} names persons, and no other column is left — expected features (to use it, list it in --categorical)`,
    )
  }
  return Object.assign(new ColumnTransformer(entries), { isAutomatic: !rules.isLenient })
}

/** The target of a dataset. Encoders cannot use one with several columns. */
export function ownTarget(rows: TableRows): AutomaticTarget | null {
  if (!isDataset(rows) || !rows.target || rowLength(rows.target) !== 1) return null
  return { hasClasses: rows.classes !== undefined, read: () => targetOf('auto', rows, rows.rows, undefined), large: ifLarge(rows) }
}

/** Unlabelled rows count as one class. */
function hasFewClasses({ large, read }: AutomaticTarget): boolean {
  if (!large?.classes) return new Set(read() as Iterable<unknown>).size <= mostClasses
  if (large.classes.length < mostClasses) return true
  const { sizes, unlabelled } = classCounts(large)
  return [...sizes, unlabelled].filter((size) => size > 0).length <= mostClasses
}

/** The steps for the values of a column that repeat. @param sharers - The number of columns that share {@link mostSparse} */
function categorySteps(
  table: Table,
  at: number,
  { isForTrees, isLean, isWide, numbers, target, hidesRows }: Encodings,
  sharers: number,
): ColumnSteps[] {
  if (table.columns[at].declared === 'free text') return []
  const values = presentIn(table, at)
  const { size } = new Set(values)
  if (size > 0.9 * values.length) return []
  const hiding = hidesRows && { hideRare: true }
  if (isLean) return table.columns[at].words ? [[`ranks ${at}`, new OrdinalEncoder({ unknownValue: Number.NaN, ...hiding }), [at]]] : []
  const usesTarget = target && (!target.hasClasses || hasFewClasses(target))
  // Without pooling, a category with one row would get the overall mean in training, but its own target in predictions.
  const means: ColumnSteps[] = usesTarget
    ? [[`target means ${at}`, [new TargetEncoder({ poolRare: true, ...hiding }), ...numbers], [at]]]
    : []
  // Means alone hide how two columns interact, such as the two airports of a flight. So the frequent categories keep their identity.
  const handleUnknown = 'infrequent_if_exist'
  const maxCategories = isForTrees ? mostCodes : isWide ? Math.ceil(mostSparse / sharers) : mostOneHot
  if (!isForTrees) return [...means, [`words ${at}`, new OneHotEncoder({ handleUnknown, minFrequency: 2, maxCategories, ...hiding }), [at]]]
  return [
    ...means,
    [
      `${codesPart} ${at}`,
      new OrdinalEncoder({ handleUnknown, minFrequency: 5, maxCategories, unknownValue: Number.NaN, ...hiding }),
      [at],
    ],
  ]
}

/** With this many rows for each category on average, a model learns nothing more from its spelling. */
const rowsPerCode = 1000

const hasFrequentCodes = ({ columns, rows }: Table, at: number): boolean =>
  columns[at].words!.length < Math.min(mostCodes, rows / rowsPerCode)

/** The step for the parts of the words in names and free text. */
function stringSteps(at: number, takes: ModelInput, { isForTrees, numbers, target, hidesRows }: Encodings): ColumnSteps {
  const hiding = hidesRows && { hideRare: true }
  // Standardising a nearly constant component would give new texts huge values. So components are left out, or keep their scale.
  const encoder = new StringEncoder({ ...(target ? { nComponents: isForTrees ? 8 : 0 } : { maxScores: 0 }), ...hiding })
  return [`text ${at}`, target || takes.endsWith('shares') ? [encoder, ...numbers] : encoder, [at]]
}

/** The step that gives each word of free text a sparse column, unless the texts have no words. */
function termSteps(table: Table, at: number, sharers: number, { hidesRows }: Encodings): ColumnSteps[] {
  const options = { analyzer: 'multilingual', sublinearTf: true, maxFeatures: Math.ceil(mostSparse / sharers) } as const
  const present = presentIn(table, at)
  const hasTerms = [...cutRange({ start: 0, end: present.length }, 256)].some(({ start, end }) => {
    const { words, values } = withTexts({ ...table.columns[at], values: present.subarray(start, end) })
    return values.some((code) => wordsIn(words![code]).length > 0)
  })
  return hasTerms ? [[`terms ${at}`, new TfidfVectorizer({ ...options, ...(hidesRows && { hideRare: true }) }), [at]]] : []
}

/** The features of one part of a date. */
interface DateChoice {
  readonly part: DatePart
  /** The days that the dates must span. In a shorter time, the part only repeats their order, and would mislead on later dates. */
  readonly span: number
  /** For models other than trees. */
  readonly cycle?: readonly DatePart[]
}

const dateChoices: readonly DateChoice[] = [
  { part: 'minute', span: 0.1 },
  { part: 'hour', span: 1, cycle: ['daySin', 'dayCos'] },
  { part: 'weekday', span: 7 },
  { part: 'day', span: 60, cycle: ['monthSin', 'monthCos'] },
  { part: 'month', span: 365, cycle: ['yearSin', 'yearCos'] },
  { part: 'dayOfYear', span: 730 },
  { part: 'year', span: 365 },
]

/** A part is one-hot encoded only if each of its values has this many rows on average. */
const rowsPerValue = 3

/** The steps for the parts of all dates, and for the time between them. The dates themselves are also used as numbers. */
function dateSteps(table: Table, encodings: Encodings): ColumnSteps[] {
  const isRounded = table.dtype === 'float32'
  const differences = datePairs(table.columns).map(
    (pair): ColumnSteps => [`time between ${pair.join(' and ')}`, [new DateDifference({ isRounded }), ...encodings.numbers], pair],
  )
  return [...table.columns.flatMap(({ date }, at) => (date ? datePartSteps(table, at, encodings) : [])), ...differences]
}

function datePartSteps(table: Table, at: number, { isForTrees, isWide, numbers }: Encodings): ColumnSteps[] {
  const isRounded = table.dtype === 'float32'
  const days = presentIn(table, at).sort()
  const span = table.columns[at].date === 'time' ? 1 : days[days.length - 1] - days[0]
  const varies = (part: DatePart): boolean => datePartOfAll(days, part, isRounded).some((each, _, all) => each !== all[0])
  const useful = dateChoices.filter((choice) => span >= choice.span && varies(choice.part))
  const parts = useful.map(({ part }) => part)
  const entry = (name: string, own: readonly DatePart[], after: Encodings['numbers']): ColumnSteps[] =>
    own.length === 0 ? [] : [[`${name} ${at}`, [new DateParts({ parts: own, isRounded }), ...after], [at]]]
  if (isForTrees) return entry('date parts', parts, [])
  const oneHot = parts.filter((part) => part === 'hour' || part === 'weekday' || (isWide && part === 'month'))
  // A linear model cannot combine two columns, but Sunday morning differs from Monday morning.
  if (isWide && parts.includes('hour') && parts.includes('weekday')) oneHot.push('hourOfWeek')
  const isFrequent = (part: DatePart): boolean => days.length >= rowsPerValue * new Set(datePartOfAll(days, part, isRounded)).size
  const cycles = useful.flatMap(({ cycle = [] }) => cycle)
  return [...entry('date cycles', cycles, numbers), ...entry('date parts', oneHot.filter(isFrequent), [new OneHotEncoder()])]
}
