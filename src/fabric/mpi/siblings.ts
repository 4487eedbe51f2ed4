import { readdirSync, readFileSync } from 'node:fs'

/** Interval between checks, in ms. */
const lookMs = 500
/** All processes have started after this time, in ms, even on a busy machine. */
const startedMs = 10_000

/**
 * Calls `onLost` if another process of the same Open MPI 5 daemon ends. Otherwise the remaining processes would wait for it inside
 * `MPI_Init`, because the daemon is told not to end them (mpirun-flags.ts). Open MPI 4 does end them.
 * @returns a function that stops watching
 */
export function watchSiblings(onLost: () => void): () => void {
  const count = Number(process.env['OMPI_COMM_WORLD_LOCAL_SIZE'])
  const isWatched = process.env['PRTE_LAUNCHED'] !== undefined && /^(prte|mpirun)/.test(textOf(process.ppid, 'comm')) && count > 1
  if (!isWatched) return () => {}
  const began = performance.now()
  let wasWhole = false
  const timer = setInterval(() => {
    const isWhole = siblings() >= count
    if (!isWhole && (wasWhole || performance.now() - began > startedMs)) onLost()
    wasWhole ||= isWhole
  }, lookMs)
  return () => clearInterval(timer)
}

/** The number of children of this process's parent, including this process. */
function siblings(): number {
  const own = String(process.ppid)
  return readdirSync('/proc').filter((name) => {
    if (!/^\d+$/.test(name)) return false
    // The program name is in parentheses. State and parent follow it.
    const [state, parent] = textOf(name, 'stat')
      .replace(/^.*\) /s, '')
      .split(' ')
    return parent === own && state !== 'Z'
  }).length
}

function textOf(pid: number | string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8')
  } catch {
    return ''
  }
}
