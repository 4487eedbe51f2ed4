/** The options that say where workers run. Runs, readers, predictions and explanations all have them. */
export const workerOptionNames = [
  'workers',
  'fabric',
  'threadsPerProcess',
  'hosts',
  'hostsFrom',
  'minWorkers',
  'restarts',
  'mpirunArgs',
  'ports',
  'kit',
  'trustedNetwork',
  'timeoutMs',
] as const

export type WorkerOptionName = (typeof workerOptionNames)[number]

const names: ReadonlySet<string> = new Set(workerOptionNames)

/** Picks those of these options that are set. */
export function pickWorkerOptions<Options extends object>(options: Options): Pick<Options, WorkerOptionName & keyof Options> {
  return Object.fromEntries(Object.entries(options).filter(([name, value]) => names.has(name) && value !== undefined)) as Options
}

export function omitWorkerOptions<Options extends object>(options: Options): Omit<Options, WorkerOptionName> {
  return Object.fromEntries(Object.entries(options).filter(([name]) => !names.has(name))) as Options
}
