/** Draws the data of each job. Only the seed decides, so the tables cannot be chosen to suit tutti. */
import { rng, type Rng } from '../../dist/base/rng.js'

export interface DrawnTable {
  readonly seed: number
  readonly rows: number
  /** The numbers of columns of each kind. */
  readonly numbers: number
  readonly categories: number
  readonly texts: number
  /** The number of classes, or 0 for a target of values, or undefined for none. */
  readonly classes: number | undefined
  readonly format: (typeof formats)[number]
}

export interface Learner {
  readonly id: string
  readonly learns: 'classes' | 'values' | 'nothing'
  /** The options that make it do the work of its peer. */
  readonly options?: readonly string[]
  readonly takes: 'numbers' | 'categories' | 'texts'
  /** Slow methods get smaller tables, so that no job takes minutes. */
  readonly mostCells: number
  readonly mostRows?: number
  readonly mostColumns?: number
  readonly isExplained?: true
}

export const learners: readonly Learner[] = [
  { id: 'logistic-regression', learns: 'classes', takes: 'texts', mostCells: 3e7 },
  { id: 'ridge', learns: 'values', takes: 'categories', mostCells: 3e7, isExplained: true },
  { id: 'lasso', learns: 'values', options: ['alpha=0.01'], takes: 'numbers', mostCells: 3e7, isExplained: true },
  { id: 'linear-svm', learns: 'classes', takes: 'texts', mostCells: 1e7 },
  { id: 'svm', learns: 'classes', takes: 'numbers', mostCells: 1e6, mostRows: 20_000 },
  { id: 'gaussian-nb', learns: 'classes', takes: 'numbers', mostCells: 3e7 },
  { id: 'k-neighbors', learns: 'classes', takes: 'numbers', mostCells: 4e6, mostRows: 60_000 },
  { id: 'decision-tree', learns: 'classes', options: ['max-depth=10'], takes: 'categories', mostCells: 1e7, isExplained: true },
  {
    id: 'random-forest',
    learns: 'classes',
    options: ['n-estimators=30', 'max-depth=12'],
    takes: 'categories',
    mostCells: 4e6,
    isExplained: true,
  },
  {
    id: 'hist-gradient-boosting',
    learns: 'values',
    options: ['early-stopping=false'],
    takes: 'categories',
    mostCells: 1e7,
    isExplained: true,
  },
  { id: 'k-means', learns: 'nothing', options: ['n-clusters=8'], takes: 'numbers', mostCells: 1e7 },
  { id: 'gaussian-mixture', learns: 'nothing', options: ['n-components=8'], takes: 'numbers', mostCells: 4e6, mostColumns: 100 },
  { id: 'isolation-forest', learns: 'nothing', takes: 'numbers', mostCells: 1e7 },
  { id: 'mlp', learns: 'classes', options: ['max-iter=20'], takes: 'categories', mostCells: 4e6, mostRows: 60_000 },
]

const formats = ['csv', 'csv.gz', 'parquet', 'jsonl', 'arrow'] as const
const least = { columns: 10, rows: 1000 } as const

/** Each order of magnitude is equally likely. */
const between = (random: Rng, low: number, high: number): number => Math.round(low * (high / low) ** random.uniform())

export function drawTable(learner: Learner, seed: number, isTiny: boolean): DrawnTable {
  const { mostCells, mostRows = Infinity, mostColumns = 5000, takes, learns } = learner
  const random = rng(seed, learners.indexOf(learner))
  const widest = Math.min(mostColumns, mostCells / least.rows, Math.sqrt(mostCells))
  const columns = between(random, least.columns, isTiny ? least.columns : widest)
  const fewestRows = Math.max(least.rows, columns)
  const rows = between(random, fewestRows, isTiny ? fewestRows : Math.min(mostRows, mostCells / columns))
  const categories = takes === 'numbers' ? 0 : random.integer(Math.min(20, Math.floor(columns / 2)))
  const texts = takes === 'texts' ? random.integer(2) : 0
  const classes = { classes: 2 + random.integer(4), values: 0, nothing: undefined }[learns]
  return { seed, rows, numbers: columns - categories - texts, categories, texts, classes, format: formats[random.integer(formats.length)]! }
}

const uses = ['one-row', 'many-rows', 'serve', 'explain'] as const

/** The uses take turns, so that every seed has all of them. SHAP has quick methods only for linear models and trees. */
export function drawUse(learner: Learner, seed: number): (typeof uses)[number] {
  const alike = learners.filter(({ isExplained }) => isExplained === learner.isExplained)
  return uses[(alike.indexOf(learner) + seed) % (learner.isExplained ? 4 : 3)]!
}

/** The ranges of the number of series, baskets or nodes, and of the number of months, items or edges of a node. */
const otherRanges = {
  forecast: { count: [1, 300], size: [48, 240] },
  rules: { count: [1000, 300_000], size: [100, 2000] },
  links: { count: [1000, 100_000], size: [6, 30] },
} as const

export type OtherKind = keyof typeof otherRanges
export const otherKinds = Object.keys(otherRanges) as OtherKind[]

/** It is fixed, so that a new learner changes no other draw. */
const firstOtherStream = 13

export function drawShape(kind: OtherKind, seed: number, isTiny: boolean) {
  const random = rng(seed, firstOtherStream + otherKinds.indexOf(kind))
  const draw = ([low, high]: readonly [number, number]): number => between(random, low, isTiny ? low : high)
  return { seed, kind, count: draw(otherRanges[kind].count), size: draw(otherRanges[kind].size) }
}
