/** Finds the parts of this machine that workers need. */
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { delimiter, dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { packageUrl } from '../../base/files/package-url.ts'
import { findProgram } from '../../base/files/find-program.ts'
import { libraryNames } from '../../base/memory/onednn-names.ts'

export interface Installation {
  /** The folder of this package. */
  readonly root: string
  /** The SHA-256 of {@link buildFiles}. */
  readonly build: string
  readonly mpirun: string
  /** The first line of `mpirun --version`. */
  readonly mpi: string
  /** The path of the library, if it is installed and switched on. */
  readonly oneDnn: string | undefined
}

/** These files tell two builds of one version apart, because they import most other code by its hash. */
export const buildFiles = ['package.json', 'dist/index.js', 'dist/run/launch/rank-module.js', 'dist/base/kernels/kernels.wasm']

/** @param mpi - The result of `mpirunVersion`, which also checks that Open MPI is installed */
export async function ownInstallation(mpi: string): Promise<Installation> {
  const root = resolve(fileURLToPath(packageUrl()))
  const hash = createHash('sha256')
  for (const file of buildFiles) hash.update(readFileSync(join(root, file)))
  return { root, build: hash.digest('hex'), mpirun: resolve(findProgram('mpirun')!), mpi, oneDnn: await findOneDnn() }
}

/** The folder above the `bin` of a program, or above the `lib` of a library. */
export const prefixOf = (file: string): string => dirname(dirname(realpathSync(file)))

/** The files in which the installation of Open MPI may set its parameters. */
export function mpiSettingsFiles(): string[] {
  const mpirun = findProgram('mpirun')
  if (mpirun === undefined) return []
  const folder = prefixOf(mpirun) === '/usr' ? '/etc/openmpi' : join(prefixOf(mpirun), 'etc')
  return ['openmpi-mca-params.conf', 'prte-mca-params.conf'].map((name) => join(folder, name))
}

/** The standard output of a program, even if it has failed. */
export async function outputOf(program: string, args: readonly string[]): Promise<string> {
  const running = promisify(execFile)(program, args, { timeout: 60_000, maxBuffer: 2 ** 26 })
  const { stdout = '' } = await running.catch((error: { stdout?: string }) => error)
  return stdout
}

async function findOneDnn(): Promise<string | undefined> {
  const wanted = process.env['TUTTI_ONEDNN']
  if (wanted === 'off' || process.platform !== 'linux') return undefined
  const cached = (await outputOf('/sbin/ldconfig', ['-p'])).match(/\/.*libdnnl.*/g) ?? []
  const folders = [...(process.env['LD_LIBRARY_PATH']?.split(delimiter) ?? []), ...cached.map(dirname)]
  const paths = wanted?.includes('/')
    ? [resolve(wanted)]
    : [...(wanted ? [wanted] : libraryNames())].flatMap((name) => folders.map((folder) => resolve(folder, name)))
  return paths.find(existsSync)
}
