import { counted } from '../../base/text/format.ts'
import type { Scoring, Workload } from '../../experiments/workloads/workload.ts'
import type { AddCommand } from '../terminal/context.ts'
import { formatFacts, formatTable } from '../terminal/table.ts'

/** `tutti workloads [id]` lists the workloads, or describes one. */
export const addWorkloads: AddCommand = (program, { output }) => {
  program
    .command('workloads')
    .summary('list workloads')
    .description(
      'Lists the workloads. A workload is a model, a dataset and hyperparameters under one id. With an id, shows its hyperparameters.',
    )
    .argument('[id]', 'a workload, such as lenet-5/mnist')
    .option('--json', 'print one JSON document')
    .addHelpText('after', '\nExamples:\n  tutti workloads\n  tutti workloads lenet-5/mnist')
    .action(async (id: string | undefined) => {
      const { findWorkload, workloads } = await import('../../experiments/workloads/index.ts')
      if (id === undefined) {
        const all = Object.values(workloads)
        output.result(all.map(withoutCode), () => `${formatWorkloads(all)}\n\ntutti workloads ID shows the hyperparameters.`)
        return
      }
      const workload = findWorkload(id)
      output.result(withoutCode(workload), () => formatWorkload(workload))
    })
}

function withoutCode({ quickTest: _, ...workload }: Workload): Record<string, unknown> {
  return Object.fromEntries(Object.entries(workload).filter(([, value]) => typeof value !== 'function'))
}

function formatWorkloads(all: readonly Workload[]): string {
  return formatTable(all, [
    { title: 'workload', value: (workload) => workload.id },
    { title: 'what', value: (workload) => workload.title },
    { title: 'data', value: (workload) => workload.data },
    { title: 'systems', value: (workload) => [...new Set(workload.defaultSystems)].join(' ') },
    { title: 'budget', value: budgetOf },
  ])
}

function budgetOf(workload: Workload): string {
  const [count, unit] = workload.kind === 'deep' ? [workload.epochs, 'epoch'] : [workload.maxSteps, 'step']
  return counted(count, unit)
}

function formatWorkload(workload: Workload): string {
  const facts: [string, string][] = [
    ['data', [workload.data, ...describe(workload.dataOptions)].join(', ')],
    ['systems', systemsText(workload)],
    ['budget', budgetOf(workload)],
    ['source', workload.source],
  ]
  if (workload.kind === 'deep') {
    const { kind, ...rates } = workload.recipe.optimizer
    facts.push(
      ['batch', `${counted(workload.recipe.globalBatchSize, 'row')} for all workers together`],
      ['optimiser', [kind, ...describe(rates)].join(', ')],
      ['schedule', workload.recipe.schedule.kind],
    )
  } else {
    const options = describe(workload.systemOptions)
    if (options.length > 0) facts.push(['options', options.join(', ')])
  }
  if (workload.kind === 'statistic' && workload.scoring) facts.push(['score', scoringText(workload.scoring)])
  if (workload.target) facts.push(['target', `${workload.target.value}, from ${workload.target.origin}`])
  return `${workload.id}: ${workload.title}\n\n${formatFacts(facts)}`
}

function scoringText(scoring: Scoring): string {
  if ('none' in scoring) return `none, because ${scoring.none}`
  return 'metric' in scoring
    ? `${scoring.metric} on the ${scoring.on ?? 'test'} rows`
    : 'prequential: each row is predicted before it is learned'
}

function systemsText({ defaultSystems: [alone, together] }: Workload): string {
  return alone === together ? alone : `${alone} alone, ${together} with more workers`
}

function describe(options: object): string[] {
  return Object.entries(options).map(([name, value]) => `${name} ${String(value)}`)
}
