/** The flags of `tutti plan`, which are a part of those of `tutti run`. */
import { fabricNames } from '../../../fabric/launch.ts'
import { fineTuning } from '../../options/fine-tuning-options.ts'
import {
  fabric,
  networks,
  ofTrain,
  readingOptions,
  type RunOption,
  type RunSettings,
  sharedFlags,
  tableOf,
  taskOfRun,
} from '../../options/run-options.ts'
import type { ReadingSettings } from '../../../workflows/read/reading-settings.ts'

const { rows, spreading, training } = sharedFlags

const plannedRows = ['data', 'target', 'task', 'split', 'model', 'loss', 'rows'] as const
const plannedTraining = ['globalBatchSize', 'microBatches', 'intraOpThreads', 'driver', 'backend', 'precision'] as const

/** The flags with which `tutti plan` measures real hosts. */
export const plannedHosts = ['hosts', 'hostsFrom', 'threadsPerProcess', 'memory', 'ports', 'kit', 'trustedNetwork', 'mpirunArg'] as const

/** The settings of `tutti plan`. */
export type PlanSettings = Pick<
  RunSettings,
  | 'workload'
  | 'workers'
  | 'fabric'
  | 'network'
  | keyof (typeof fineTuning & ReadingSettings)
  | (typeof plannedRows | typeof plannedTraining | typeof plannedHosts)[number]
>

/** Options of `tutti plan`. */
export const planOptions: readonly RunOption[] = [
  ...tableOf('What to plan:', {
    workload: { ...rows.workload, doc: 'id of a network from `tutti workloads`' },
    ...Object.fromEntries(plannedRows.map((name) => [name, rows[name]])),
    task: taskOfRun,
  }),
  ...tableOf('Fine-tuning:', fineTuning),
  ...readingOptions,
  ...tableOf(
    'Workers and fabric:',
    ofTrain({
      workers: {
        doc: 'number of workers; auto means the slots of the hosts, or the cores of this machine, but at least 2 (default: auto)',
      },
      network: {
        ...spreading.network,
        doc: `plan for one worker per machine, with this network: ${networks} (default: threads on this machine)`,
      },
      fabric: { ...fabric, doc: `list only systems that run on this fabric: ${fabricNames.join(', ')}` },
    }),
  ),
  ...tableOf('Real hosts, which are measured:', Object.fromEntries(plannedHosts.map((name) => [name, spreading[name]]))),
  ...tableOf('Training (overrides the workload):', Object.fromEntries(plannedTraining.map((name) => [name, training[name]]))),
]
