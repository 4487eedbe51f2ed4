/** The flags of `tutti compare`. */
import type { CompareSpec } from '../../experiments/compare/spec.ts'
import { fabricNames } from '../../fabric/launch.ts'
import { compareSpec } from '../../run/options/option-table.ts'
import { parseBytes, parseCount, parseListOf, parseOneOf, parseSetting, parseSize, parseUntil } from '../terminal/parse.ts'
import { flagsOf, inLibrary, type ValuesOf } from './flags-of.ts'
import { parseComparedFault } from './parse-experiment.ts'
import { readingOptions, type RunOption, type Settings, sharedFlags, tableOf, type TrainingSettings } from './run-options.ts'
import type { ReadingSettings } from '../../workflows/read/reading-settings.ts'

const { rows, spreading, budget, training } = sharedFlags
const ofCompare = flagsOf<CompareSpec>(compareSpec)

/** The id or the file of a system, and its own options. */
export interface NamedSystem {
  readonly name: string
  readonly set?: readonly (readonly [key: string, value: unknown])[]
}

/** Parses `ssp:staleness=8`. A colon without a setting after it belongs to the name or to a value. */
export function parseSystem(text: string): NamedSystem {
  const [name = '', ...settings] = text.split(/:(?=[\w-]+=)/)
  return settings.length === 0 ? { name } : { name, set: settings.map(parseSetting) }
}

/** These flags take lists, where `run` takes one value. */
const compared = ofCompare({
  systems: {
    path: { kind: 'input' },
    value: 'a,b',
    takes: 'ids from `tutti systems` or your own files, each with optional settings as in ssp:staleness=8',
    parse: parseListOf(String),
  },
  workloads: { value: 'a,b', takes: 'ids from `tutti workloads`', default: 'a preset', parse: parseListOf(String) },
  fabrics: { value: 'a,b', takes: fabricNames.join(', '), parse: parseListOf(parseOneOf(fabricNames)) },
  workers: { value: '1,2,4', parse: parseListOf(parseCount) },
  rows: { value: '1k,10k', parse: parseListOf((text) => (text === 'all' ? text : parseSize(text))) },
  repeat: {},
  reach: { value: 'metric=value', takes: 'such as accuracy=0.98', parse: parseUntil },
})

const own = {
  data: { ...rows.data, doc: 'your table or folder of images, instead of --workloads' },
  target: rows.target,
  task: rows.task,
  split: rows.split,
  model: {
    ...rows.model,
    doc: 'the network for --data: hidden layer sizes such as mlp:64,32, cnn for images, or a file that exports a model',
  },
}

const limits = {
  hosts: spreading.hosts,
  ports: spreading.ports,
  kit: spreading.kit,
  trustedNetwork: spreading.trustedNetwork,
  network: spreading.network,
  ...ofCompare({
    threadsPerProcess: {},
    workerBatchSize: {},
    forecast: {},
    memoryLimit: { of: 'memoryLimitBytes', value: 'bytes', takes: 'such as 512mb or 2GiB', parse: parseBytes },
  }),
  reproducible: spreading.reproducible,
  timeoutMs: spreading.timeoutMs,
  mpirunArg: spreading.mpirunArg,
  restarts: spreading.restarts,
  fault: {
    ...spreading.fault,
    doc: 'repeat each run that has several workers with this fault, such as crash:1@100, crash:last@50% or slow:1@0x3',
    parse: parseComparedFault,
  },
}

const continuing = ofCompare({ retryFailed: {}, minutes: { value: 'n' } })

/** The settings of `tutti compare`. */
export type CompareSettings = TrainingSettings &
  ReadingSettings &
  ValuesOf<typeof compared & typeof own & typeof limits & typeof continuing & Pick<typeof rows, 'set' | 'environment'>>

/** The flags that apply to all runs of a comparison, as library options. */
export const limitsOf = (settings: Settings) => inLibrary({ ...limits, ...continuing }, settings)

/** The flags that apply only to the user's dataset. */
export const ownDataOptions: readonly RunOption[] = [...tableOf('Your own data:', own), ...readingOptions]

export const compareOptions: readonly RunOption[] = [
  ...tableOf('What to compare:', { ...compared, environment: rows.environment, set: rows.set }),
  ...ownDataOptions,
  ...tableOf('Workers and fabric:', limits),
  ...tableOf('When to stop:', budget),
  ...tableOf('Training of networks (overrides the workloads):', training),
  ...tableOf('Record and output:', continuing),
]
