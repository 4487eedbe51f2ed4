/** Finds the sets of a job that are nearly those of an earlier job, or nearly empty. */
import type { RowSet, SetName } from './row-sets.ts'
import type { Rules } from './rules.ts'
import { differenceOf, type Sketch, sizeOf, unionOf } from './sketch.ts'

export type Part = 'table' | 'training' | 'held-out' | 'both'

export interface SmallDifference {
  readonly name: SetName
  readonly part: Part
  readonly size: number
  /** The id of the earlier job. Without it, the set itself is small. */
  readonly from?: string
}

export interface EarlierSets {
  readonly id: string
  readonly sets: readonly RowSet[]
}

type Limits = Pick<Rules, 'leastRows' | 'leastCount'>

interface Candidate {
  readonly name: SetName
  readonly key: string
  readonly part: Part
  readonly sketch: Sketch
}

/** The sums of both parts add up, and a second fit uses both. So their union counts as used, too. */
function candidatesOf({ name, sketches: [first, second] }: RowSet): Candidate[] {
  const key = JSON.stringify([name.unit, name.column, name.target, name.label, second === undefined])
  const parts = second ? { training: first!, 'held-out': second, both: unionOf(first!, second) } : { table: first! }
  return Object.entries(parts).map(([part, sketch]) => ({ name, key, part: part as Part, sketch }))
}

/** A set that an earlier job has used unchanged reveals nothing new, so it is left out. */
export function smallDifferences(sets: readonly RowSet[], earlier: Iterable<EarlierSets>, limits: Limits): SmallDifference[] {
  const found = new Map(sets.flatMap(candidatesOf).map((own) => [own, ownSize(own, limits)]))
  const tables = new Map<Candidate, Map<number, Sketch>>()
  for (const { id, sets: others } of earlier) {
    const byKey = new Map(others.map(candidatesOf).map((each) => [each[0]!.key, each]))
    for (const [own, differences] of found)
      for (const other of byKey.get(own.key) ?? []) {
        const { name, part } = own
        if ((part === 'held-out') !== (other.part === 'held-out')) continue
        const { size, isChance } = differenceOf(own.sketch, other.sketch)
        const isWhole = part === 'table' && name.column === undefined
        const limit = isWhole || (part === 'table' && !isChance) ? limits.leastRows : limits.leastCount
        if (size === 0) found.delete(own)
        else if (size < limit && sizeOf(own.sketch) > 0 && sizeOf(other.sketch) > 0) differences.push({ name, part, size, from: id })
        if (isWhole) tables.set(own, (tables.get(own) ?? new Map<number, Sketch>()).set(other.sketch[0]!, other.sketch))
      }
  }
  for (const [own, others] of tables) found.get(own)?.push(...differencesToPairs(own, [...others.values()], limits))
  return [...found.values()].flat()
}

/** A small class, or a column with few values. */
function ownSize({ name, part, sketch }: Candidate, { leastCount }: Limits): SmallDifference[] {
  const size = sizeOf(sketch)
  const isGroup = part === 'training' || part === 'held-out'
  return isGroup && size > 0 && size < leastCount ? [{ name, part, size }] : []
}

/** One of three tables may be nearly the union of the others, as with the exports of two years and of both. */
function differencesToPairs({ name, part, sketch }: Candidate, others: readonly Sketch[], { leastRows }: Limits): SmallDifference[] {
  const [own, ...sized] = [sketch, ...others].map((each) => ({ sketch: each, size: sizeOf(each) }))
  return sized.flatMap((first, at) =>
    sized.slice(0, at).flatMap((second) => {
      const [largest, a, b] = [own!, first, second].sort((x, y) => y.size - x.size)
      if (Math.abs(largest!.size - a!.size - b!.size) >= leastRows) return []
      const { size } = differenceOf(largest!.sketch, unionOf(a!.sketch, b!.sketch))
      return size > 0 && size < leastRows ? [{ name, part, size, from: `${first.sketch[0]} ${second.sketch[0]}` }] : []
    }),
  )
}
