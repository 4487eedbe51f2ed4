import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { type BenchContext, PythonPeer } from '../../dist/experiments/bench/bench.js'

export const cores = availableParallelism()
export const install = 'pip install scikit-learn==1.9.1 pandas skrub==0.11.0 "flaml[automl]==2.8.0"'

/** The versions of the libraries of all peers that were started. */
export const seenVersions: Record<string, string> = {}

/** Starts a script of `peers/` once for each id of `names`, and returns the installed peers by name. */
export async function startPeers(
  { dir, signal, log }: BenchContext,
  file: string,
  names: Readonly<Record<string, string>>,
  args: readonly string[],
): Promise<Map<string, PythonPeer>> {
  const peers = new Map<string, PythonPeer>()
  for (const [id, name] of Object.entries(names)) {
    const peer = await PythonPeer.start({ script: join(dir, 'peers', file), args: [id, ...args], install, threads: cores, signal })
    if ('missing' in peer) log(`autofit: without ${name}, because ${peer.missing}`)
    else {
      peers.set(name, peer)
      Object.assign(seenVersions, peer.versions)
    }
  }
  return peers
}
