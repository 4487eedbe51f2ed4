/** Every array of a program costs the host some microseconds in each step. So neighbouring small parameters form one array on the device. */
import type { F32 } from '../../base/memory/dtype.ts'
import { gradientPrefix, parameterPrefix } from '../../nn/graph/graph.ts'
import type { Pack } from '../../nn/runtime/device/hlo/lower-graph.ts'
import type { ParameterRange } from '../parameters/layout.ts'

/** The limits for a part and for a pack, in elements. Fewer parts than `fewest` do not repay the copies out of their pack. */
const limits = { part: 2 ** 19, pack: 2 ** 24, fewest: 8 }

/** A parameter, or a pack of them. */
export interface UpdatedRange extends ParameterRange {
  readonly parts?: readonly ParameterRange[]
}

/** @param ranges - All trained parameters, in the order of their layout @param alone - The names of those that stay apart */
export function inPacks(ranges: readonly ParameterRange[], alone: readonly string[]): UpdatedRange[] {
  const isSmall = ({ name, length }: ParameterRange): boolean => length <= limits.part && !alone.includes(name)
  const groups: ParameterRange[][] = []
  for (const range of ranges) {
    const first = groups.at(-1)?.[0]
    if (first && isSmall(first) && isSmall(range) && range.offset + range.length - first.offset <= limits.pack) groups.at(-1)!.push(range)
    else groups.push([range])
  }
  return groups.flatMap((parts): UpdatedRange[] => {
    if (parts.length < limits.fewest) return parts
    const [{ name, offset }, last] = [parts[0]!, parts.at(-1)!]
    const length = last.offset + last.length - offset
    return [{ name: `${name} to ${last.name}`, offset, length, shape: [length], decay: true, update: 'optimizer', parts }]
  })
}

/** The packs of the parameters and of their gradients, by the names in a training graph. */
export function packsOf(ranges: readonly UpdatedRange[]): Pack[] {
  return ranges.flatMap(({ name, offset, length, parts }) =>
    (parts ? [parameterPrefix, gradientPrefix] : []).map((prefix) => ({
      name: prefix + name,
      length,
      parts: parts!.map((part) => ({ name: prefix + part.name, start: part.offset - offset, length: part.length })),
    })),
  )
}

/** For each element of a pack: 2 if it is trained and decays, 1 if it is only trained, and 0 for a running statistic or a gap. */
export function kindsOf({ offset, length, parts = [] }: UpdatedRange): F32 {
  const kinds = new Float32Array(length)
  for (const part of parts.filter(({ update }) => update === 'optimizer'))
    kinds.fill(part.decay ? 2 : 1, part.offset - offset, part.offset - offset + part.length)
  return kinds
}
