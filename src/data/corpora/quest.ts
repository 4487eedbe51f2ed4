import { type Rng, rng } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../dataset.ts'
import { datasetOfBaskets } from '../convert/from-baskets.ts'
import { GrowableArray } from '../growable-array.ts'
import { type Corpus, wholeOption } from './corpus.ts'

const [numItems, numPatterns, meanBasket, meanPattern] = [1000, 2000, 10, 4]
const streams = { patterns: 1, train: 2, test: 3 } as const

/** The default numbers of baskets. */
export const questRows = { train: 100_000, test: 1000 } as const

/** Items that tend to be bought together. Each time, items are dropped for as long as a uniform number is below `corruption`. */
interface Pattern {
  readonly items: readonly number[]
  readonly corruption: number
}

/**
 * Synthetic baskets T10.I4, as sparse rows with 1000 items. A basket has about 10 items, and is filled from 2000 patterns of about 4 items.
 * The rows of generators are dense and independent of each other, so this dataset is a corpus without files.
 * @see R. Agrawal, R. Srikant, Fast algorithms for mining association rules, VLDB 1994, section 2.4.3
 */
export const quest: Corpus = {
  options: ['rows', 'seed'],
  read(name, _paths, options) {
    const rows = wholeOption(name, 'rows', options.rows ?? questRows.train, 1)
    const seed = wholeOption(name, 'seed', options.seed ?? 1, 0)
    const random = rng(seed, streams.patterns)
    const patterns = drawPatterns(random)
    const choose = weightedChoice(numPatterns, random)
    const part = (title: string, count: number, stream: number): Dataset =>
      drawBaskets(title, count, rng(seed, stream), (from) => patterns[choose(from)])
    return Promise.resolve({ train: part(name, rows, streams.train), test: part(`${name} test`, questRows.test, streams.test) })
  },
}

/** On average, a pattern takes half of its items from the previous one. */
function drawPatterns(random: Rng): Pattern[] {
  const chooseItem = weightedChoice(numItems, random)
  let previous: readonly number[] = []
  return upTo(numPatterns).map(() => {
    const size = 1 + poisson(meanPattern - 1, random)
    const items = new Set(sample(previous, Math.min(size, Math.round(0.5 * size * exponential(random))), random))
    while (items.size < size) items.add(chooseItem(random))
    previous = [...items]
    return { items: previous, corruption: 0.5 + Math.sqrt(0.1) * random.normal() }
  })
}

/** If a pattern does not fit, it is added anyway in half of the cases, and otherwise moves to the next basket. */
function drawBaskets(name: string, rows: number, random: Rng, choose: (random: Rng) => Pattern): Dataset {
  const starts = new Int32Array(rows + 1)
  const columns = new GrowableArray('int32')
  const basket = new Int32Array(numItems)
  let moved: readonly number[] | undefined
  const corrupted = ({ items, corruption }: Pattern): number[] => {
    let kept = items.length
    while (kept > 0 && random.uniform() < corruption) kept--
    return sample(items, kept, random)
  }
  for (let row = 0; row < rows; row++) {
    const size = 1 + poisson(meanBasket - 1, random)
    let count = 0
    do {
      const items = moved ?? corrupted(choose(random))
      moved = count > 0 && count + items.length > size && random.uniform() < 0.5 ? items : undefined
      if (moved === undefined) for (const item of items) count = insertSorted(basket, count, item)
    } while (count < size && moved === undefined)
    for (let at = 0; at < count; at++) columns.push(basket[at])
    starts[row + 1] = columns.length
  }
  return datasetOfBaskets({ items: upTo(numItems), starts, columns: columns.toArray() }, name)
}

/** Adds an item to the first `count` ones, unless it is among them. @returns the new count */
function insertSorted(items: Int32Array, count: number, item: number): number {
  let place = count
  while (place > 0 && items[place - 1] > item) place--
  if (place > 0 && items[place - 1] === item) return count
  for (let at = count; at > place; at--) items[at] = items[at - 1]
  items[place] = item
  return count + 1
}

/** Draws `count` exponential weights, and returns a function that chooses a number by them. */
function weightedChoice(count: number, random: Rng): (from: Rng) => number {
  let total = 0
  const ends = upTo(count).map(() => (total += exponential(random)))
  return (from) => {
    const drawn = total * from.uniform()
    let low = 0
    for (let high = count - 1; low < high;) {
      const middle = (low + high) >> 1
      if (ends[middle] < drawn) low = middle + 1
      else high = middle
    }
    return low
  }
}

/** Draws up to `count` values without replacement. */
function sample(values: readonly number[], count: number, random: Rng): number[] {
  const kept = [...values]
  while (kept.length > count) {
    // `splice` would allocate an array for each dropped value.
    for (let at = random.integer(kept.length) + 1; at < kept.length; at++) kept[at - 1] = kept[at]
    kept.pop()
  }
  return kept
}

function exponential(random: Rng): number {
  return -Math.log(random.uniform())
}

function poisson(mean: number, random: Rng): number {
  let count = 0
  for (let time = exponential(random); time < mean; time += exponential(random)) count++
  return count
}
