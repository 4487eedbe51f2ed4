import { koffi } from './koffi.ts'

/** What tutti sets where the environment says nothing. Libraries read it once, when they are loaded. */
const ownVariables = [
  'GOMP_SPINCOUNT',
  'OMPI_MCA_btl_tcp_if_exclude',
  'OMPI_MCA_btl_vader_single_copy_mechanism',
  'OMP_WAIT_POLICY',
  'ORT_DISABLE_TELEMETRY',
  'UCX_MEM_EVENTS',
] as const

/** Tells native code of this process what its environment does not say already. (It does not see a worker's `process.env`, which is a copy.) */
export function tellNativeCode(settings: Readonly<Partial<Record<(typeof ownVariables)[number], string>>>): void {
  if (process.platform === 'win32') return
  const set = koffi.load(null).func('int setenv(const char *name, const char *value, int overwrite)')
  for (const [name, value] of Object.entries(settings)) set(name, value, 0)
}

/** The environment as whoever started this process, and its program, have made it. */
export function givenEnvironment(): NodeJS.ProcessEnv {
  const given = { ...process.env }
  for (const name of ownVariables) delete given[name]
  return given
}
