import { realpathSync } from 'node:fs'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { ConfigError } from '../../base/errors.ts'
import type { CodeReference } from '../../engine/job/job.ts'
import { type AnySystem, type ClassicalSystem, isSystem } from '../../systems/define.ts'
import { findSystem, isOwnSystem } from '../../systems/index.ts'
import { importUserModule, prepareUserModule } from './user-module.ts'

/** How another process of this host finds a system: by id if it is built in, and otherwise by the file that exports it. */
export interface SystemReference {
  readonly id: string
  /** An absolute path. It is absent for a built-in system. */
  readonly file?: string
}

/** Files of the systems that this process loaded by name (`--system ./my-system.ts`). */
const files = new WeakMap<AnySystem, string>()

/** Remembers which file a system was loaded from. */
export function rememberFile(system: AnySystem, file: string): void {
  files.set(system, file)
}

/**
 * A reference for other processes. It is undefined if only this process has the system, because it has no file or is defined in the running
 * script.
 */
export function referenceToSystem(system: AnySystem): SystemReference | undefined {
  if (isOwnSystem(system)) return { id: system.id }
  const file = files.get(system) ?? declaredFile(system)
  return file === undefined || isRunningScript(file) ? undefined : { id: system.id, file }
}

/** Loads the system of a reference. @throws {ConfigError} if its file does not export it on this host */
export async function referencedSystem({ id, file }: SystemReference): Promise<AnySystem> {
  if (file === undefined) return findSystem(id)
  const exported = Object.values(await importUserModule(file)).filter(isSystem)
  const system = exported.find((one) => one.id === id)
  if (system !== undefined) {
    rememberFile(system, file)
    return system
  }
  const got = exported.map((one) => one.id).join(', ') || 'none'
  throw new ConfigError(`${id}: not found in ${file} — expected an export of a system with this id, got ${got}`, { file })
}

function declaredFile(system: AnySystem): string | undefined {
  if (system.kind === 'deep' || system.module === undefined) return undefined
  try {
    return fileURLToPath(system.module)
  } catch {
    return undefined
  }
}

/** Whether a file is the script that this process was started with. */
function isRunningScript(file: string): boolean {
  const script = process.argv[1]
  try {
    return script !== undefined && realpathSync(script) === realpathSync(file)
  } catch {
    return false
  }
}

/**
 * Tells workers where to find the code of a classical system: by id if it is built in, and otherwise by file, hash and export.
 * @throws {ConfigError} if the system's file is unknown, or does not export the system
 */
export async function learnerReference(system: ClassicalSystem): Promise<CodeReference> {
  if (isOwnSystem(system)) return { id: system.id, file: ownFile(system) }
  const file = files.get(system) ?? fileOf(system)
  if (isRunningScript(file)) {
    throw new ConfigError(
      `${system.id}: is defined in the script that runs — expected a file that only defines it, because workers load that file, got ${file} (move the system into its own file and import it)`,
      { file },
    )
  }
  const { path, sha256 } = await prepareUserModule(file)
  const exported = (await import(pathToFileURL(path).href)) as Readonly<Record<string, unknown>>
  const name = Object.keys(exported).find((key) => isClassical(exported[key]) && exported[key].id === system.id)
  if (name !== undefined) return { path, sha256, export: name }
  const got = Object.values(exported).flatMap((value) => (isSystem(value) ? [value.id] : []))
  throw new ConfigError(
    `${system.id}: workers cannot find it in ${file} — expected an export of a system with this id, got ${got.join(', ') || 'none'} (export what defineStatisticSystem returns)`,
    { file },
  )
}

/** The file of a built-in system, relative to `systems/`. Without `module`, every worker has to load all systems. */
function ownFile({ module }: ClassicalSystem): string {
  const folder = new URL('../../systems/', import.meta.url).href
  return module?.startsWith(folder) === true ? module.slice(folder.length) : 'index.js'
}

function isClassical(value: unknown): value is ClassicalSystem {
  return isSystem(value) && value.kind !== 'deep'
}

function fileOf({ id, module }: ClassicalSystem): string {
  if (module === undefined) {
    throw new ConfigError(
      `${id}: workers cannot find its learner — expected module: import.meta.url in defineStatisticSystem({ … }), got none (workers load the file that exports it)`,
    )
  }
  try {
    return fileURLToPath(module)
  } catch {
    throw new ConfigError(`${id}: module — expected import.meta.url, a file: URL, got ${module}`)
  }
}
