/** User 7 is not film 7. If the two columns of a list of edges have different kinds of nodes, each name gets that of its column. */
import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type CodedNames, NameCodes } from '../name-codes.ts'

/** A thin space joins the two names, so that they read well in a report, and cannot be taken for a name of the user. */
export const sidedName = (column: string, name: string): string => `${column}\u2009${name}`

export function withSides({ values, codes }: CodedNames, columns: readonly string[]): CodedNames {
  const sided = new NameCodes()
  for (const [at, code] of codes.entries()) sided.add(sidedName(columns[at % 2], values[code]))
  return sided.finish()
}

const actor = /user|customer|client|member|reader|buyer|visitor|session/i
const thing = /item|movie|film|product|article|book|song|track|artist|sku|game|business|video/i

/**
 * Whether some name is in both columns, but means two nodes.
 * @param columns - Undefined if the file has no header
 * @throws {DataError} if the numbers look like that, but the header does not tell
 */
export function haveTwoKinds({ values, codes }: CodedNames, columns: readonly string[] | undefined): boolean {
  const sidesOf = new Uint8Array(values.length)
  for (let at = 0; at < codes.length; at++) sidesOf[codes[at]] |= 1 << (at % 2)
  if (!sidesOf.includes(3) || /^(source,target|from,to|src,dst)$/i.test(String(columns))) return false
  const things = columns?.filter((name) => thing.test(name))
  if (things?.length === 1 && columns!.some((name) => name !== things[0] && actor.test(name))) return true
  const [few, many] = [1, 2].map((side) => values.filter((_, code) => sidesOf[code] & side).map(Number)).sort((a, b) => a.length - b.length)
  const highest = (numbers: readonly number[]): number => numbers.reduce((a, b) => Math.max(a, b))
  // Each kind is usually numbered from 0 or 1 without a gap, and one kind has far more nodes.
  const isOwnRange = few.length >= 10 && few.every(Number.isInteger) && highest(few) <= 1.1 * few.length
  if (!isOwnRange || !(many.length >= 1.5 * few.length && highest(many) > 0)) return false
  const what = `edges: ${columns?.join(' and ') ?? 'the two columns'} may have different kinds of nodes`
  const fix = 'add --sides 2 if 7 means two nodes, as with users and films, or else --sides 1'
  throw new DataError(faultText(what, 'one range of numbers', `ranges of ${few.length} and ${many.length}`, fix))
}
