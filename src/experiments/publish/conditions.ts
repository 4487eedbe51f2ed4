import { counted, joinWords } from '../../base/text/format.ts'
import type { RunRow } from '../../engine/records/summary.ts'
import { networkText } from '../compare/verdict/cell-label.ts'
import type { Source } from './section.ts'

/** Names the version, commit, machine, network, workers and seeds of some runs, so that a table or figure can stand alone. */
export function conditionsOf(runs: readonly RunRow[], { version, versionOf, suite, suiteOf, machines, machinesOf }: Source): string {
  const distinct = <T>(pick: (run: RunRow) => T | undefined): T[] => [...new Set(runs.flatMap((run) => pick(run) ?? []))]
  const commits = distinct((run) => run.commit)
  const networks = distinct((run) => run.emulated ?? (run.network && `simulated links of ${networkText(run.network)}`))
  return `${[
    ...(suite === undefined ? [] : [suiteOf?.(runs) ?? suite]),
    `tutti ${versionOf?.(runs) || version}${commits.length === 0 ? '' : ` (${commits.join(', ')})`}`,
    [...new Set((machinesOf?.(runs) ?? machines).map(({ cpu, cores }) => `${cpu}, ${counted(cores, 'core')}`))].join(' and '),
    networks.length === 0 ? 'no network' : joinWords(networks),
    `workers: ${numbersText(distinct((run) => run.workers))}`,
    `seeds: ${numbersText(distinct((run) => run.seed))}`,
  ].join('; ')}.`
}

function numbersText(numbers: readonly number[]): string {
  const sorted = numbers.toSorted((a, b) => a - b)
  return sorted.length > 4 ? `${sorted[0]} to ${sorted.at(-1)}` : sorted.join(', ')
}
