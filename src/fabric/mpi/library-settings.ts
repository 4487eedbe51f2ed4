import { koffi } from '../../memory/koffi.ts'
import { tellNativeCode } from '../../memory/native-environment.ts'
import { ownNetworks } from './interfaces.ts'

/**
 * Settings that Open MPI and its parts read from the environment when they are loaded and when MPI starts. What the environment says already stays.
 *
 * - UCX watches memory by rewriting functions of the C library, and tries them out: a process with other threads may crash then.
 * - Open MPI would try to reach other hosts through the bridges of containers, which have the same address on every host, and hang.
 * - Open MPI 4 copies between processes with `process_vm_readv`. Where a container refuses that, it would print a line for each message.
 */
export function settleLibraries(): void {
  tellNativeCode({
    UCX_MEM_EVENTS: 'no',
    ...(mayReadProcesses() ? {} : { OMPI_MCA_btl_vader_single_copy_mechanism: 'none' }),
    ...withoutBridges(),
  })
}

/** Open MPI refuses to be told both what to include and what to exclude. The first two entries are its own default. */
function withoutBridges(): { OMPI_MCA_btl_tcp_if_exclude?: string } {
  const { bridges } = ownNetworks()
  if (bridges.length === 0 || process.env['OMPI_MCA_btl_tcp_if_include'] !== undefined) return {}
  return { OMPI_MCA_btl_tcp_if_exclude: ['127.0.0.1/8', 'sppp', ...bridges.map(({ name }) => name)].join(',') }
}

/** Asks for no bytes of this process itself: only a filter of system calls refuses that. */
function mayReadProcesses(): boolean {
  if (process.platform !== 'linux') return true
  const read = koffi.load(null).func('process_vm_readv', 'long', ['int', 'void *', 'ulong', 'void *', 'ulong', 'ulong'])
  return read(process.pid, null, 0, null, 0, 0) === 0
}
