/** Computes the summary of each kind of pass. */
import { cellFault } from '../../cell-fault.ts'
import { GrowableArray } from '../../growable-array.ts'
import { foldsAt, isSampled, type RowPlace } from '../../rows/fold-plan.ts'
import type { ColumnInfo } from '../table.ts'
import { TermCounter, type Weighting } from '../terms.ts'
import type { Pass, Summaries, Summary, TargetPass } from './pass.ts'
import { addSums, firstPresent, joinSpreads, noSpread, noSums, spreadOfSums } from './spread.ts'
import { Tally } from './tally.ts'
import { keptTextsOf, sampledShare, withTexts } from '../../splits/kept-texts.ts'

/** The rows of a block. `targets` is present if a pass needs it. */
export interface BlockRows extends RowPlace {
  readonly targets?: Float64Array | undefined
}

/** A worker adds the blocks of a split, and the driver merges the results of all splits in their order. */
export interface Collector<Result = Summary> {
  add(values: Float64Array, rows: BlockRows): void
  merge(other: Result): void
  result(): Result
}

export function collectorFor(pass: Pass, { words }: ColumnInfo): Collector {
  switch (pass.kind) {
    case 'sums':
      return sumCollector(pass.origin)
    case 'spread':
      return spreadCollector()
    case 'range':
      return rangeCollector()
    case 'counts':
      return words ? codeCounter(words.length) : numberCounter()
    case 'sample':
      return sampleCollector(pass.share)
    case 'terms':
      return (keptTextsOf(words) ? keptTermCollector : termCollector)(words!, pass.options)
    case 'targets':
      return targetCollector(pass)
  }
}

function sumCollector(origin: number): Collector<Summaries['sums']> {
  let all = noSums
  return {
    add(values) {
      all = addSums(all, values, origin)
    },
    merge({ count, sum, squares }) {
      all = { count: all.count + count, sum: all.sum + sum, squares: all.squares + squares }
    },
    result: () => all,
  }
}

function spreadCollector(): Collector<Summaries['spread']> {
  let all = noSpread
  return {
    add(values) {
      const origin = firstPresent(values)
      if (origin !== undefined) this.merge(spreadOfSums(addSums(noSums, values, origin), origin))
    },
    merge(other) {
      all = joinSpreads(all, other)
    },
    result: () => all,
  }
}

function rangeCollector(): Collector<Summaries['range']> {
  const range = { min: Number.POSITIVE_INFINITY, max: Number.NEGATIVE_INFINITY }
  return {
    add(values) {
      for (let i = 0; i < values.length; i++) {
        if (values[i] < range.min) range.min = values[i]
        if (values[i] > range.max) range.max = values[i]
      }
    },
    merge({ min, max }) {
      range.min = Math.min(range.min, min)
      range.max = Math.max(range.max, max)
    },
    result: () => range,
  }
}

function codeCounter(numCodes: number): Collector<Summaries['counts']> {
  // The last element counts the missing values.
  const all = new Uint32Array(numCodes + 1)
  return {
    add(values) {
      for (let i = 0; i < values.length; i++) all[Number.isNaN(values[i]) ? numCodes : values[i] | 0]++
    },
    merge({ values, counts }) {
      for (let i = 0; i < values.length; i++) all[Number.isNaN(values[i]) ? numCodes : values[i]] += counts[i]
    },
    result() {
      const [values, counts]: number[][] = [[], []]
      for (let code = 0; code <= numCodes; code++) {
        if (all[code] === 0) continue
        values.push(code < numCodes ? code : Number.NaN)
        counts.push(all[code])
      }
      return { values: new Float64Array(values), counts: new Float64Array(counts) }
    },
  }
}

function numberCounter(): Collector<Summaries['targets']> {
  const tally = new Tally()
  return { add: (values) => tally.add(values), merge: (cells) => tally.merge(cells), result: () => tally.result() }
}

function sampleCollector(share: number): Collector<Summaries['sample']> {
  const sample = new GrowableArray('float64', 16)
  return {
    add(values, { first }) {
      for (let i = 0; i < values.length; i++) if (isSampled(first + i, share) && !Number.isNaN(values[i])) sample.push(values[i])
    },
    merge: (other) => sample.append(other),
    result: () => sample.view(),
  }
}

function termCollector(texts: readonly string[], options: Weighting): Collector<Summaries['terms']> {
  const [codes, terms] = [codeCounter(texts.length), new TermCounter()]
  return {
    add: (values, rows) => codes.add(values, rows),
    merge: (other) => terms.merge(other),
    result() {
      terms.add(texts, codes.result(), options)
      return terms.counts
    },
  }
}

/** Counts the terms of a sample, because rare terms would make the summaries grow with the rows. */
function keptTermCollector(words: readonly string[], options: Weighting): Collector<Summaries['terms']> {
  const sample = sampleCollector(sampledShare(words)!)
  const terms = new TermCounter()
  return {
    add: (values, rows) => sample.add(values, rows),
    merge: (other) => terms.merge(other),
    result() {
      const own = withTexts({ words, values: sample.result() })
      const codes = codeCounter(own.words.length)
      codes.add(own.values, { first: 0, count: own.values.length })
      terms.add(own.words, codes.result(), options)
      return terms.counts
    },
  }
}

function targetCollector(pass: TargetPass): Collector<Summaries['targets']> {
  const tally = new Tally()
  return {
    add: (values, rows) => tally.add(values, tagsOf(pass, rows), pass.hasClasses ? undefined : rows.targets),
    merge: (cells) => tally.merge(cells),
    result: () => tally.result(),
  }
}

/** The tag of each row, or −1 outside the sample. An unlabelled row has the fold `numFolds`. */
function tagsOf({ folds: plan, hasClasses, share }: TargetPass, rows: BlockRows): Int32Array {
  const [targets, tags] = [rows.targets!, new Int32Array(foldsAt(plan, rows))]
  const { numFolds } = plan
  for (let i = 0; i < tags.length; i++) {
    const target = targets[i]
    if (hasClasses) tags[i] = target >= 0 ? (target | 0) * (numFolds + 1) + tags[i] : numFolds
    else if (Number.isNaN(target)) tags[i] = numFolds
    else if (!Number.isFinite(target))
      throw cellFault(
        rows.first + i,
        'target',
        'data: the target cannot be used',
        'finite numbers',
        target,
        'correct it, or remove the row',
      )
  }
  if (share < 1) for (let i = 0; i < tags.length; i++) if (!isSampled(rows.first + i, share)) tags[i] = -1
  return tags
}
