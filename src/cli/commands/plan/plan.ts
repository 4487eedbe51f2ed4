import type { Plan, Way } from '../../../run/plan/plan.ts'
import { advisedSystems, choiceOf, isAloneFaster } from '../../../run/plan/choice.ts'
import { ConfigError } from '../../../base/errors.ts'
import { type PlannerName, plannerNames } from '../../../nn/planners/table.ts'
import { requirePlannable, showMeasuring } from '../../options/chosen-system.ts'
import type { AddCommand, CommandContext } from '../../terminal/context.ts'
import { isTrained, refuseFineTuning } from '../../../workflows/run/fine-tune.ts'
import { defaultModelOf, type Loaded, loadListed, loadOwn } from '../../../workflows/run/load-workload.ts'
import { plannedHosts, planOptions, type PlanSettings } from './plan-options.ts'
import { commandFor } from './command-for.ts'
import { formatBytes, formatCount, formatPercent, formatRatio, formatSeconds } from '../../../base/text/format.ts'
import { formatLayers } from './layer-plan.ts'
import type { Output } from '../../terminal/output.ts'
import { networkText } from '../../options/parse-experiment.ts'
import { parseOneOf } from '../../terminal/parse.ts'
import { addOptions, ownOptions, type RunOption, type Settings, settingsOf } from '../../options/run-options.ts'
import { type Column, formatTable, wrapText } from '../../terminal/table.ts'
import { ownSettingsOf, workloadOptions } from '../../options/workload-options.ts'
import { flagOf } from '../../../workflows/flags.ts'
import { refuseForListed } from '../../../workflows/read/reading-settings.ts'

const examples = `
Examples:
  tutti plan --workload lenet-5/mnist --workers 2
  tutti plan --workload vgg-a-n/cifar10 --workers 4 --network lan
  tutti plan --data people.csv --target income --model mlp:512,512 --workers 4 --network lan
  tutti plan --workload vgg-a-n/cifar10 --hosts a,b,c
  tutti plan --workload resnet-20/cifar10 --workers 8 --network 5ms:12.5mb --all
  tutti plan --workload vgg-a-n/cifar10 --workers 4 --planner hypar`

const plannerOption: RunOption = {
  name: 'planner',
  value: 'name',
  doc: `instead of comparing systems, assign the layers to workers with a published planner: ${plannerNames.join(', ')}`,
  parse: parseOneOf(plannerNames),
  group: 'What to plan:',
}

interface PlanFlags extends Settings {
  readonly all?: boolean
  readonly planner?: PlannerName
}

/** `tutti plan` predicts the cost of training a network with each system. */
export const addPlan: AddCommand = (program, context) => {
  const command = program
    .command('plan')
    .summary('find the fastest system for a network')
    .description(
      'Predicts the time of a step for every system, without training. Measures the operations of a step on this machine or on the hosts, and then ' +
        'simulates the systems. Systems that learn the same as one worker come first. The others may need more steps.',
    )
  addOptions(command, [...planOptions, plannerOption])
    .optionsGroup('Output:')
    .option('--all', 'list all systems, and why some cannot train this network')
    .option('--json', 'print one JSON document')
    .addHelpText('after', examples)
    .action((flags: PlanFlags) => showPlan(settingsOf(flags, planOptions), flags, context))
}

async function showPlan(given: PlanSettings, { all = false, planner }: PlanFlags, { output, interrupts }: CommandContext): Promise<void> {
  const hostFlags = plannedHosts.filter((name) => given[name] !== undefined).map((name) => (name === 'kit' ? '--no-kit' : flagOf(name)))
  const unread = [...(all ? ['--all'] : []), ...(given.fabric === undefined ? [] : ['--fabric']), ...hostFlags]
  if (planner !== undefined && unread.length > 0)
    throw new ConfigError(`plan: --planner compares no systems — expected it without ${unread.join(' and ')}`)
  const { trainSpec } = await import('../../../experiments/workloads/run.ts')
  const { plan } = await import('../../../run/plan/plan.ts')
  const { isOnHosts } = await import('../../../run/plan/placements.ts')
  const { workload, data } = await loadPlanned(given, output)
  requirePlannable(workload)
  const { workers = 'auto' as const } = given
  // The batch of the workload may not have a row for every worker.
  const isStarved = workers !== 'auto' && workers > (workload.recipe.globalBatchSize ?? 0) && workers <= data.rows
  const batch = isStarved && { globalBatchSize: workers * Math.min(32, Math.floor(data.rows / workers)) }
  const settings = { ...batch, ...given, workers }
  const { system: _, ...spec } = trainSpec(workload, { ...workloadOptions(settings, workload), system: 'solo' }, data)
  if (hostFlags.length > 0 && !isOnHosts(spec))
    throw new ConfigError(
      `plan: ${hostFlags[0]} applies only to real hosts — expected --hosts or --hosts-from (name them, or leave it out)`,
    )
  if (planner !== undefined) {
    const { planLayers, workersIn } = await import('../../../run/plan/plan-layers.ts')
    const layers = await showMeasuring(output, (onProgress) => planLayers({ ...spec, planner }, { onProgress }))
    const command = layers.system && commandFor(layers.system, settings, layers.systemOptions)
    const planCommand = layers.obstacle
      ? undefined
      : commandFor('planned', { ...settings, workers: workersIn(layers) }, { plan: layers.plan })
    const result = { workload: workload.id, ...settings, command, planCommand, ...layers }
    output.result(result, () => formatLayers(layers, workload.id, planCommand, command))
    return
  }
  using stop = interrupts()
  const found = await showMeasuring(output, (onProgress) => plan(spec, { onProgress, signal: stop.listen().signal }))
  const chosen = choiceOf(found)
  const command = chosen && commandFor(chosen.system, found.hosts ? { ...settings, workers: found.workers } : settings)
  output.result({ workload: workload.id, ...settings, command, reason: chosen?.reason, ...found }, () =>
    formatPlan(found, workload.id, settings, command, all),
  )
}

/** @throws {ConfigError} unless the flags name either a listed network or the user's rows */
async function loadPlanned(given: PlanSettings, output: Output): Promise<Loaded> {
  const { workload: id, data } = given
  if (id !== undefined && data !== undefined)
    throw new ConfigError(`plan: --data and --workload exclude each other — expected one of them, got ${data} and ${id}`)
  const model = given.model ?? (data === undefined ? '' : await defaultModelOf(ownSettingsOf(given)))
  if (data === undefined || !isTrained(model)) refuseFineTuning({ ...given, model })
  if (data !== undefined) {
    // Without hosts, the workers are imagined, so they cannot read the rows.
    const { workers: _workers, fabric: _fabric, network: _network, ...reading } = given
    return loadOwn(ownSettingsOf({ ...reading, model }), output)
  }
  if (id === undefined)
    throw new ConfigError('plan: there is nothing to plan — expected --workload, such as lenet-5/mnist, or --data with your own file')
  refuseForListed('plan', given, ownOptions)
  const workload = (await import('../../../experiments/workloads/index.ts')).findWorkload(id)
  requirePlannable(workload)
  return loadListed(workload, given, output)
}

/** The number of systems in each table, unless `--all` is given. */
const shownWays = 5

const columns: readonly Column<Way>[] = [
  { title: 'system', value: ({ system }) => system },
  { title: 'step', value: ({ secondsPerStep }) => formatSeconds(secondsPerStep), align: 'right' },
  { title: 'speed', value: ({ speedup }) => `${formatRatio(speedup)}×`, align: 'right' },
  { title: 'busy', value: ({ busy }) => formatPercent(busy, 0), align: 'right' },
  { title: 'memory', value: ({ memoryBytes }) => formatBytes(memoryBytes), align: 'right' },
  { title: 'sent per step', value: ({ bytesPerStep }) => formatBytes(bytesPerStep), align: 'right' },
  { title: 'algorithm', value: ({ algorithm }) => algorithm },
]

const hostColumns: readonly Column<NonNullable<Plan['hosts']>[number]>[] = [
  { title: 'host', value: ({ name }) => name },
  { title: 'workers', value: ({ workers }) => String(workers), align: 'right' },
  { title: 'speed', value: ({ speed }) => formatPercent(speed, 0), align: 'right' },
  { title: 'free memory', value: ({ freeBytes }) => formatBytes(freeBytes), align: 'right' },
]

function formatPlan(
  plan: Plan,
  workload: string,
  { network, threadsPerProcess, ...settings }: PlanSettings,
  command: string | undefined,
  all: boolean,
): string {
  const { workers, alone, ways, others, leftOut, hosts } = plan
  const { globalBatchSize, fabric = 'threads' } = settings
  const most = all ? undefined : shownWays
  const imagined = network ? `${workers} machines like this one, linked by ${networkText(network)}` : `${workers} threads of this machine`
  const place = hosts ? `${workers} workers of these hosts` : imagined
  const batch = globalBatchSize ? `, with batches of ${formatCount(globalBatchSize)} rows` : ''
  const table = (title: string, rows: readonly Way[]): string[] =>
    rows.length === 0 ? [] : ['', wrapText(title), '', formatTable(rows, columns)]
  // The shortest steps often learn the least, so a plan with links also shows the systems that `auto` may advise.
  const advised = network || hosts ? advisedSystems : []
  const shownOthers = others.filter(({ system }, at) => all || at < shownWays || advised.includes(system))
  const hidden = Math.max(0, ways.length - shownWays) + others.length - shownOthers.length + leftOut.length
  const isSlower = isAloneFaster(plan)
  const solo = leftOut.some(({ system }) => system === alone.system) ? [] : [alone]
  return [
    wrapText(`${workload} on ${place}${batch}; speed is relative to one worker, memory is that of the largest worker`),
    ...(hosts ? ['', formatTable(hosts, hostColumns)] : []),
    ...(!hosts && fabric !== 'threads' ? [`--fabric ${fabric} only selects the systems; the times are not those of that fabric`] : []),
    ...table(
      'Systems that train the same model as one worker:',
      [...ways.slice(0, most), ...solo].sort((a, b) => a.secondsPerStep - b.secondsPerStep),
    ),
    ...table('Systems that train a different model, and may need more steps:', shownOthers),
    ...(all && leftOut.length > 0 ? ['', 'Left out:', ...leftOut.map(({ system, reason }) => `  ${system}: ${reason}`)] : []),
    ...(hosts ? ['', wrapText(choiceOf(plan)?.reason ?? 'No system can train the same model as one worker on these hosts.')] : []),
    ...(isSlower && !hosts
      ? ['', wrapText('One worker is faster than any of them, because the messages of a step take longer than its computation.')]
      : []),
    ...(command === undefined ? [] : ['', isSlower ? commandFor('solo', { ...settings, workers: 1 }) : command]),
    ...(all || hidden === 0 ? [] : [`(--all shows ${formatCount(hidden)} more)`]),
  ].join('\n')
}
