/** Times the steps of `train` for one case: `node train.ts CASE [--steps N] [--precision P] [--train JSON] [--quick]`. */
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { type RunEvent, train, TrainedModel } from 'tutti'
import { readCase } from '../files/case-folder.ts'
import { folderOf, report, settleMs, sideFlags, waitForTurn } from './side.ts'
import { trainSpec } from './train-spec.ts'
import { parameterLength } from '../../../src/nn/parameter.ts'

type StepEvent = Extract<RunEvent, { type: 'step' }>

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ...sideFlags,
    seconds: { type: 'string', default: '1.5' },
    steps: { type: 'string' },
    'first-step': { type: 'boolean' },
    precision: { type: 'string' },
    train: { type: 'string', default: process.env['TUTTI_BENCH_TRAIN'] || '{}' },
  },
})
const folder = folderOf(positionals[0], flags.quick)
const spec = await trainSpec(readCase(folder), folder)
const overrides: object = { ...JSON.parse(flags.train), ...(flags.precision && { precision: flags.precision }) }
const remark = Object.keys(overrides).length > 0 && { remark: `tutti with ${JSON.stringify(overrides)}` }

/** Events are at least 0.1 s apart. */
const warmUpEvents = 4
const events: StepEvent[] = []
const stop = new AbortController()
/** The position of the first timed event. */
let firstTimed: number | undefined

/** The run continues while it waits for its turn, so the time of any pause is before the first timed event. */
async function beginTiming(): Promise<void> {
  if (flags['in-turns']) await waitForTurn()
  await setTimeout(settleMs)
  firstTimed = events.length
}

function reportSteps(first: StepEvent, last: StepEvent): void {
  report({ figures: { stepMs: (1000 * (last.time - first.time)) / (last.step - first.step), loss: last.loss }, ...remark })
}

function onEvent(event: RunEvent): void {
  if (event.type === 'device') console.error(`${(performance.now() / 1000).toFixed(1)} s: ${event.message}`)
  if (event.type !== 'step' || stop.signal.aborted) return
  events.push(event)
  if (events.length === 1) console.error(`${(performance.now() / 1000).toFixed(1)} s: step ${event.step}, loss ${event.loss}`)
  if (flags['first-step']) {
    report({ figures: { loss: event.loss }, ...remark })
    stop.abort()
  } else if (flags.steps === undefined && events.length === warmUpEvents) void beginTiming()
  else if (firstTimed !== undefined && event.time - events[firstTimed].time >= Number(flags.seconds)) {
    reportSteps(events[firstTimed], event)
    stop.abort()
  }
}

// Without `--steps`, the signal ends the run. No checkpoint and no evaluation comes before that.
const steps = Number(flags.steps ?? 1e7)
const length = { until: { steps }, evaluateEvery: steps, checkpointEverySeconds: 1e6 }
const { summary } = await train({ ...spec, ...length, ...overrides }, { onEvent, signal: stop.signal })
if (flags.steps !== undefined && events.length > 1) reportSteps(events[Math.floor((events.length - 1) / 2)], events.at(-1)!)

const { parameters } = spec.model instanceof TrainedModel ? spec.model.model : spec.model
const trained = parameters.filter(({ update = 'optimizer' }) => update === 'optimizer')
const { peakBytes, isSoftware }: { readonly peakBytes?: number; readonly isSoftware?: boolean } = summary.device ?? {}
console.error(JSON.stringify(summary.device))
report({
  figures: {
    parameters: trained.reduce((sum, each) => sum + parameterLength(each), 0),
    ...(peakBytes && { peakMiB: peakBytes / 2 ** 20 }),
  },
  ...(isSoftware && { versions: { device: 'software' } }),
})
