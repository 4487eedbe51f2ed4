/**
 * Keeps Open MPI from ending the survivors of a loss before they have saved their state. Their lifeline ends them instead.
 *
 *   mpirun or its daemon ─▶ sh ─▶ node, in a process group of its own, so that the daemon's signals reach only the shell
 */
import { koffi } from '../../base/memory/koffi.ts'
import { tellNativeCode } from '../../base/memory/native-environment.ts'

/** The script of the shell. It hides the shell's own "Killed", and reports the exit code, because Open MPI 5 does not. */
export const shellScript = [
  'export TUTTI_MPI_DAEMON=$PPID',
  '[ -z "$TUTTI_KIT" ] || . "$TUTTI_KIT/enter"',
  'exec 3>&2 2>/dev/null',
  '(exec "$TUTTI_MPI_NODE" "$TUTTI_MPI_ENTRY" "$@" 2>&3 3>&-) && exit',
  'echo "tutti-exit $OMPI_COMM_WORLD_RANK $?" >&3',
  'exit 1',
].join('; ')
export const exitReport = /tutti-exit (\d+) (\d+)$/

/** Call this before MPI starts. */
export function shieldProcess(): void {
  koffi.load(null).func('int setpgid(int, int)')(0, 0)
  // The MPI library ends its process when it learns that the daemon is gone. PMIx delays that event by this many seconds.
  tellNativeCode({ PMIX_MCA_pmix_event_caching_window: '100000000' })
  // Open MPI's handlers for crashes would also wait in `suspendAborts`.
  tellNativeCode({ OMPI_MCA_opal_signal: '' })
  for (const output of [process.stdout, process.stderr]) output.on('error', () => {})
}

/** Open MPI 5 aborts a process whose peer dies in the middle of a message. Once MPI has started, this makes the aborting thread sleep instead. */
export function suspendAborts(): void {
  const delay = koffi.load(null).func('void *dlsym(void *, const char *)')(null, 'opal_abort_delay')
  if (delay !== null) koffi.encode(delay, 'int', -1)
}
