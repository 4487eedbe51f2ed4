/** What neighbours hand each other. */
import { array, like, wordOf } from './fields.ts'
import { exchange, type InstructionRule } from './rule.ts'

/** Ranks of a group stand in a row: each hands `from` to the one `by` places on, and has in `into` what comes from the other side. */
export interface Shift {
  readonly do: 'shift'
  readonly from: string
  readonly into: string
  readonly over: string
  readonly by: 1 | -1
  /** What stands in `into` where nobody hands anything over. */
  readonly ends: number
}

export const shift: InstructionRule<Shift> = exchange({
  fields: {
    from: array,
    into: array,
    over: wordOf(({ groups }) => groups),
    by: like('1 or -1', (value) => value === 1 || value === -1),
    ends: like('a number', Number.isFinite),
  },
  *perform({ from, into, over, by, ends }, rank) {
    const comm = rank.exchanges.among(over)
    const [next, last] = [comm.rank + by, comm.rank - by]
    const isRank = (other: number): boolean => other >= 0 && other < comm.size
    const how = { phase: 'halos' } as const
    const sent = isRank(next) ? comm.start({ kind: 'send', data: rank.array(from), to: next, tag: 0 }, how) : undefined
    if (isRank(last)) yield comm.start({ kind: 'recv', into: rank.array(into), from: last, tag: 0 }, how)
    else rank.array(into).fill(ends)
    if (sent) yield sent
  },
})
