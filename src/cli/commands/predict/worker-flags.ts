import { type RunOption, workerOptions } from '../../options/run-options.ts'

const docs: Readonly<Record<string, string>> = {
  workers: 'number of workers (default: all slots of the hosts, or all cores for a large input)',
  minWorkers: 'continue on the remaining hosts, if they have at least this many workers (default: 1)',
  restarts: 'maximum number of lost workers; with 0, a lost worker ends the job (default: no limit while the job advances)',
}

/** The flags of `tutti predict` and `tutti evaluate` that say where the rows are predicted. */
export const workerFlags: readonly RunOption[] = workerOptions.map((option) => ({ ...option, doc: docs[option.name] ?? option.doc }))
