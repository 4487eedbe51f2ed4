import { existsSync } from 'node:fs'
import { relative } from 'node:path'
import { shownText } from '../../base/text/fault-text.ts'
import { formatCount, formatSeconds } from '../../base/text/format.ts'
import type { Difference, ListedRun } from '../../engine/records/list-runs.ts'
import { scoreText } from '../../engine/records/run-score.ts'
import type { AddCommand } from '../terminal/context.ts'
import { formatTable } from '../terminal/table.ts'

/** `tutti runs` lists past runs, and shows how they differ. */
export const addRuns: AddCommand = (program, { output }) => {
  program
    .command('runs')
    .summary('list past runs, or show how they differ')
    .description('Lists runs with their status and score, oldest first. For several run folders, it also shows the options that differ.')
    .argument('[runs...]', 'run folders, or folders with runs (default: runs)')
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  tutti runs\n  tutti runs runs/first runs/second\n\nTo see their curves: tensorboard --logdir runs',
    )
    .action(async (given: string[]) => {
      const { differences, isRunFolder, listRuns } = await import('../../engine/records/list-runs.ts')
      const folders = given.length > 0 ? given : ['runs'].filter((dir) => existsSync(dir))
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

function formatRuns(runs: readonly ListedRun[], names: readonly string[]): string {
  const rows = runs.map((run, at) => ({ ...run, name: names[at] }))
  return formatTable(rows, [
    { title: 'run', value: ({ name }) => name },
    { title: 'status', value: ({ status }) => status },
    { title: 'system', value: ({ system }) => system },
    { title: 'data', value: ({ workload }) => workload && shownText(String(workload).replace(/.*\//, '')), isOptional: true },
    { title: 'workers', value: ({ workers }) => formatCount(workers), align: 'right' },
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
