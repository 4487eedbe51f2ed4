import { koffi } from './koffi.ts'

/** The variables that tutti sets unless the user has. Native libraries read them once, when they are loaded. */
const ownVariables = [
  'GOMP_SPINCOUNT',
  'NCCL_HOSTID',
  'NCCL_SOCKET_IFNAME',
  'OMPI_MCA_btl',
  'OMPI_MCA_btl_tcp_eager_limit',
  'OMPI_MCA_btl_tcp_flags',
  'OMPI_MCA_btl_tcp_if_exclude',
  'OMPI_MCA_btl_tcp_rndv_eager_limit',
  'OMPI_MCA_btl_vader_single_copy_mechanism',
  'OMPI_MCA_mtl',
  'OMPI_MCA_opal_signal',
  'OMP_WAIT_POLICY',
  'ORT_DISABLE_TELEMETRY',
  'PMIX_MCA_pmix_event_caching_window',
  'TF_CPP_MIN_LOG_LEVEL',
  'UCX_MEM_EVENTS',
] as const

/**
 * Sets environment variables for native code, unless they are set already. A thread's `process.env` is a copy that native code cannot see.
 */
export function tellNativeCode(settings: Readonly<Partial<Record<(typeof ownVariables)[number], string>>>): void {
  if (process.platform === 'win32') return
  const set = koffi.load(null).func('int setenv(const char *name, const char *value, int overwrite)')
  for (const [name, value] of Object.entries(settings)) set(name, value, 0)
}

/** The environment of this process without the variables that tutti sets, and the one that sharp sets when it is loaded. */
export function givenEnvironment(): NodeJS.ProcessEnv {
  const given = { ...process.env }
  for (const name of [...ownVariables, 'VIPSHOME']) delete given[name]
  return given
}
