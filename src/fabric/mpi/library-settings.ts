import { koffi } from '../../base/memory/koffi.ts'
import { tellNativeCode } from '../../base/memory/native-environment.ts'
import { mpiParameter } from '../hosts/host-access.ts'
import { deadEnds } from './interfaces.ts'

/**
 * Sets environment variables that Open MPI and its libraries read when they are loaded and initialised. The user's settings take priority.
 *
 * - UCX tracks memory by patching and testing functions of the C library, which can crash a process that has other threads.
 * - Open MPI would try to reach other hosts through container bridges, which have the same address on every host, and hang.
 * - Open MPI 4 copies between processes with `process_vm_readv`. If a container denies that, it prints a line for each message.
 */
export function settleLibraries(): void {
  tellNativeCode({
    UCX_MEM_EVENTS: 'no',
    ...(mayReadProcesses() ? {} : { OMPI_MCA_btl_vader_single_copy_mechanism: 'none' }),
    ...withoutBridges(),
    ...bothDirections,
  })
}

/** Processes on one host need only shared memory. With its plug-in for TCP, Open MPI would listen on all addresses. */
export function keepToThisHost(): void {
  tellNativeCode({ OMPI_MCA_btl: 'self,vader' })
}

/**
 * Over TCP, a long message needs the receiver's consent, which queues behind the receiver's own data. The two directions of a link would
 * then take turns. So the first 512 KiB leave without consent, and without the flag `put`, the rest leaves in pieces that let it pass.
 * All processes need the same limits, so these replace the configuration files of single hosts.
 */
const bothDirections = {
  OMPI_MCA_btl_tcp_eager_limit: '524288',
  OMPI_MCA_btl_tcp_rndv_eager_limit: process.env['OMPI_MCA_btl_tcp_eager_limit'] ?? '524288',
  OMPI_MCA_btl_tcp_flags: 'send,inplace,need-ack,need-csum,hetero-rdma',
}

/** Open MPI rejects an include list together with an exclude list. By default, it excludes the loopback and `sppp`. */
function withoutBridges(): { OMPI_MCA_btl_tcp_if_exclude?: string } {
  const names = deadEnds()
  if (names.length === 0 || mpiParameter({}, 'btl_tcp_if_include') !== undefined) return {}
  return { OMPI_MCA_btl_tcp_if_exclude: [mpiParameter({}, 'btl_tcp_if_exclude') ?? '127.0.0.1/8,sppp', ...names].join(',') }
}

/** Reads zero bytes from this process itself, which fails only if a system call filter denies it. */
function mayReadProcesses(): boolean {
  if (process.platform !== 'linux') return true
  const read = koffi.load(null).func('process_vm_readv', 'long', ['int', 'void *', 'ulong', 'void *', 'ulong', 'ulong'])
  return read(process.pid, null, 0, null, 0, 0) === 0
}
