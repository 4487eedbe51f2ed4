import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { promisify } from 'node:util'
import { messageOf, TransportError } from '../base/errors.ts'

const execute = promisify(execFile)
const probeMs = 10_000

/** The software that `mpi` and `hybrid` need. The problem texts explain how to install missing parts. */
export interface FabricRequirements {
  /** First line of `mpirun --version`. */
  readonly mpirun: string | undefined
  /** The version that the library reports, such as `Open MPI v4.1.4`. */
  readonly libmpi: string | undefined
  /** Why `mpi` and `hybrid` cannot be used; undefined when they can. */
  readonly mpiProblem: string | undefined
  /** Whether network namespaces can simulate several hosts on this machine. They need root and `ip`. */
  readonly namespaces: boolean
  readonly namespacesProblem: string | undefined
}

/** Looks for mpirun, libmpi and network namespaces. Loads the library, does not start MPI. */
export async function fabricRequirements(): Promise<FabricRequirements> {
  const problems: string[] = []
  const noteProblem = (error: unknown): undefined => void problems.push(messageOf(error))
  const mpirun = await mpirunVersion().catch(noteProblem)
  const libmpi = await libraryVersion().catch(noteProblem)
  if (mpirun !== undefined && libmpi !== undefined) problems.push(...twoInstallations(mpirun, libmpi))
  const namespacesProblem = await namespaces()
  return { mpirun, libmpi, mpiProblem: problems[0], namespaces: namespacesProblem === undefined, namespacesProblem }
}

/** Returns a problem if mpirun and the library have different versions. */
export function twoInstallations(mpirun: string, libmpi: string): readonly string[] {
  const [program, library] = [mpirun, libmpi].map((text) => /\d+\.\d+\.\d+/.exec(text)?.[0])
  if (program === library) return []
  return [`mpi: mpirun and libmpi belong to different installations — expected one version, got ${program} and ${library}`]
}

/** The supported versions that were found, by `PATH`. A run asks twice, and each new process takes about 15 ms. */
const versions = new Map<string | undefined, string>()

/**
 * First line of `mpirun --version`.
 * @throws {TransportError} if mpirun is missing, or is not Open MPI 4 or 5.
 */
export async function mpirunVersion(): Promise<string> {
  const path = process.env['PATH']
  const version = versions.get(path) ?? (await askMpirun())
  versions.set(path, version)
  return version
}

/** @param version - The result of {@link mpirunVersion} */
export const isOpenMpi4 = (version: string): boolean => Number(/\d+/.exec(version)) < 5

async function askMpirun(): Promise<string> {
  let text: string
  try {
    const { stdout } = await execute('mpirun', ['--version'], { timeout: probeMs })
    text = stdout
  } catch (cause) {
    throw new TransportError(
      'mpi: mpirun not found — expected Open MPI 4 or 5 on the PATH (install it with: apt-get install openmpi-bin)',
      {},
      cause,
    )
  }
  const { refuseOtherMpi } = await import('./mpi/bindings.ts')
  const line = text.split('\n')[0]?.trim() ?? ''
  refuseOtherMpi(/HYDRA/i.test(text) ? `MPICH ${line}` : line)
  return line
}

async function libraryVersion(): Promise<string> {
  const { loadMpi } = await import('./mpi/bindings.ts')
  return loadMpi().version
}

async function namespaces(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'network namespaces exist on Linux only'
  if (process.getuid?.() !== 0) return 'network namespaces need root'
  if (!existsSync('/sbin/ip') && !existsSync('/usr/sbin/ip') && !existsSync('/bin/ip')) return 'no ip command (apt-get install iproute2)'
  try {
    await execute('ip', ['netns', 'list'], { timeout: probeMs })
    return undefined
  } catch (error) {
    return `ip netns does not work: ${messageOf(error)}`
  }
}
