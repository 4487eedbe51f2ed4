import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { formatCount, formatSeconds } from '../../base/text/format.ts'
import { textWidth } from '../../base/text/text-width.ts'
import { pathArgument, pathOption } from '../files/declared-paths.ts'
import type { Difference, ListedRun } from '../../engine/records/list-runs.ts'
import { scoreText } from '../../engine/records/run-score.ts'
import type { AddCommand } from '../terminal/context.ts'
import { formatTable, terminalWidth } from '../terminal/table.ts'

/** `tutti runs` lists past runs, and shows how they differ. It also follows or stops one run. */
export const addRuns: AddCommand = (program, context) => {
  const { output } = context
  program
    .command('runs')
    .summary('list, compare, follow or stop runs')
    .description('Lists runs with their status and score, oldest first. For several run folders, it also shows the options that differ.')
    .addArgument(pathArgument('records', '[runs...]', 'run folders, or folders with runs (default: runs)'))
    .addOption(pathOption('input', '--follow <dir>', 'show the progress of a run until it ends; Ctrl-C leaves it running'))
    .addOption(pathOption('input', '--stop <dir>', 'let a run save and end, and wait for that').conflicts('follow'))
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  tutti runs\n  tutti runs runs/first runs/second\n\nTo see their curves: tensorboard --logdir runs',
    )
    .action(async (given: string[], { follow, stop }: { follow?: string; stop?: string }) => {
      const { differences, isRunFolder, listRuns } = await import('../../engine/records/list-runs.ts')
      // The list shows the names of runs without `runs/`.
      const asListed = (dir: string): string => [dir, join('runs', dir)].find((each) => existsSync(each)) ?? dir
      const one = follow ?? stop
      if (one !== undefined) {
        if (given.length > 0) throw new ConfigError(`runs: --follow and --stop take one run — expected only ${one}, got ${given[0]} too`)
        const { followRun, stopRun } = await import('../background/follow-run.ts')
        return await (stop === undefined ? followRun : stopRun)(asListed(one), context)
      }
      const folders = given.length > 0 ? given.map(asListed) : ['runs'].filter((dir) => existsSync(dir))
      // S3 has no lock that shows whether a driver is alive.
      const isUnknown = ({ dir, status }: ListedRun): boolean => status === 'killed' && output.aliased(dir) !== dir
      const runs = listRuns(folders).map((run): ListedRun => (isUnknown(run) ? { ...run, status: 'unfinished' } : run))
      const differing = runs.length > 1 && folders.every(isRunFolder) ? differences(runs.map(({ dir }) => dir)) : undefined
      const names = runs.map(({ dir }) => shownText((folders.length === 1 && relative(folders[0]!, dir)) || output.aliased(dir)))
      output.result({ runs, differences: differing }, () => {
        if (runs.length === 0) return `no runs in ${given.join(', ') || 'runs'} (tutti run and tutti fit write them)`
        return [formatRuns(runs, names), ...(differing ? [formatDifferences(differing, names)] : [])].join('\n\n')
      })
    })
}

/** The width that the columns after the name usually need. */
const factsWidth = 66

function formatRuns(runs: readonly ListedRun[], names: readonly string[]): string {
  // A long name gets a separate line, so that it can be copied.
  const rows = runs.flatMap((run, at): (ListedRun & { name?: string; line?: string })[] =>
    textWidth(names[at]!) > Math.max(12, terminalWidth() - factsWidth)
      ? [{ ...run, line: names[at]! }, run]
      : [{ ...run, name: names[at]! }],
  )
  const dataOf = (workload: string): string => shownText(workload.replace(/.*\//, '').replace(/(\.[a-z]+)+$/i, ''))
  return formatTable(rows, [
    { title: 'run', value: ({ name = '' }) => name, rest: ({ line }) => line },
    { title: 'status', value: ({ status }) => status },
    {
      title: 'method',
      value: ({ system, estimator }) => shownText(estimator === undefined || estimator.includes(',') ? (system ?? '–') : estimator),
      rest: ({ reason }) => reason,
    },
    { title: 'data', value: ({ workload }) => workload && dataOf(String(workload)), isOptional: true },
    { title: 'workers', value: ({ workers }) => formatCount(workers), align: 'right', isOptional: true },
    { title: 'steps', value: ({ steps }) => formatCount(steps), align: 'right', isOptional: true },
    { title: 'score', value: ({ score }) => score && scoreText(score).replace(/^(test|prequential) /, '') },
    { title: 'time', value: ({ trainSeconds }) => formatSeconds(trainSeconds), align: 'right' },
  ])
}

function formatDifferences(rows: readonly Difference[], names: readonly string[]): string {
  if (rows.length === 0) return 'The runs have the same options.'
  const textOf = (value: unknown) => (value === null ? undefined : shownText(typeof value === 'string' ? value : JSON.stringify(value)))
  const columns = names.map((title, at) => ({ title, value: ({ values }: Difference) => textOf(values[at]) }))
  return formatTable(rows, [{ title: 'option', value: ({ option }) => shownText(option) }, ...columns])
}
