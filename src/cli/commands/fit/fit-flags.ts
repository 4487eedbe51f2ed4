import { existsSync } from 'node:fs'
import type { FolderFlags } from '../../files/record-folder.ts'
import type { GroupFlags } from '../../options/group-flags.ts'
import { resolve } from 'node:path'
import { portableSource, remoteKind } from '../../../data/remote/remote-source.ts'
import { readingOptions, runOptions, sharedFlags, tableOf } from '../../options/run-options.ts'
import { isSystemFile } from '../../../run/user-code/named-code.ts'
import type { WorkflowOptions } from '../../../workflows/fit/workflow.ts'
import { parseOneOf } from '../../terminal/parse.ts'
import type { DeviceChoice } from '../../../nn/device-choice.ts'

/** The parsed flags of `tutti fit`. */
export interface FitFlags extends FolderFlags, GroupFlags, DeviceChoice, Readonly<Record<string, unknown>> {
  /** One id, or several with commas. */
  readonly estimator?: string
  readonly minutes?: number
  readonly trials?: number
  readonly metric?: string
  readonly positive?: string
  readonly threshold?: string
  readonly ensemble?: boolean
  readonly task?: string
  readonly within?: string
  readonly better?: 'higher' | 'lower'
  readonly sides?: 1 | 2
  readonly weight?: string
  readonly embed?: string
  readonly embedColumns?: readonly string[]
  readonly data: string
  /** The fraction of the rows to hold out. It agrees with `split`. */
  readonly test: number
  readonly split?: string
  readonly refit: boolean
  readonly set?: readonly (readonly [string, unknown])[]
  readonly system?: string
  readonly systemSet?: readonly (readonly [string, unknown])[]
  readonly hostsFrom?: string
  readonly save?: string
}

/** Whether the flags ask for a search, and not for one estimator with the given options. */
export function asksForSearch({ estimator, minutes, trials, metric, ensemble }: FitFlags): boolean {
  return estimator === undefined || estimator.includes(',') || ensemble === false || (minutes ?? trials ?? metric) !== undefined
}

/** The seed, and the options for workers and fabric. */
export const ofRun = runOptions.filter(({ name, group }) => name === 'seed' || group === 'Workers and fabric:')

const taskOfFit = {
  value: 'kind',
  doc: 'classes or values; ranking orders the rows of each query; links finds new edges of a graph (default: values if the target has many different numbers)',
  parse: parseOneOf(['classes', 'values', 'ranking', 'links']),
}

/** The task of the workflow. The other values of `--task` only say how the target is read. */
export const workflowTask = ({ task }: FitFlags): WorkflowOptions['task'] => (task === 'ranking' || task === 'links' ? task : undefined)

/** Options that `tutti run` has, too. */
export const shared = [
  ...tableOf('What to run:', { ...sharedFlags.rows, task: taskOfFit }).filter(({ name }) =>
    ['target', 'task', 'split', 'rows'].includes(name),
  ),
  ...readingOptions,
  ...ofRun,
]

/** The flags with absolute paths, so that a fit can be resumed from any folder. */
export function portable(flags: FitFlags): FitFlags {
  const { data = '', save, system, embed, hostsFrom } = flags
  const isSource = flags.group === undefined && (remoteKind(data) !== undefined || existsSync(data) || /[*?[{]/.test(data))
  return {
    ...flags,
    ...(hostsFrom !== undefined && { hostsFrom: resolve(hostsFrom) }),
    ...(isSource && { data: portableSource(data) }),
    ...(embed !== undefined && !embed.startsWith('hf:') && { embed: resolve(embed) }),
    ...(save !== undefined && { save: resolve(save) }),
    ...(system !== undefined && isSystemFile(system) && { system: resolve(system) }),
  }
}
