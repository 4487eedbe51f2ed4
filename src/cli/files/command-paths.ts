/** The rules for the paths of all commands. They apply before a command starts any work. */
import type { Command } from 'commander'
import { requireLocalPath } from '../../base/files/local-path.ts'
import { remoteKind } from '../../data/remote/remote-source.ts'
import { isBrokerUrl } from '../../fabric/broker/broker-url.ts'
import type { Output } from '../terminal/output.ts'
import { declaredPaths, givenPaths, ofKind, type PathUse, textsOf } from './declared-paths.ts'
import { fetchInputs } from './remote-paths.ts'
import { withMask } from '../../base/files/private-files.ts'
import { maskOfInput } from '../../data/files/as-private-as.ts'

/** @throws {ConfigError} if the value has an address, unless that leads to rows that can be fetched */
export function refuseAddresses(where: string, kind: PathUse['kind'], value: unknown): void {
  if (kind === 'unchecked') return
  for (const path of textsOf(value)) {
    const isTable = (kind === 'table' || kind === 'source') && remoteKind(path) !== undefined
    const isQueue = kind === 'source' && isBrokerUrl(path)
    if (!isTable && !isQueue) requireLocalPath(where, path)
  }
}

/**
 * Fetches remote inputs, and refuses other addresses. Until the result is disposed, it protects the inputs of a command from its output
 * file, and new files are no more readable than its rows.
 * @throws {ConfigError} if a path cannot be used
 */
export async function guardPaths(command: Command, output: Output): Promise<Disposable> {
  using guards = new DisposableStack()
  const rows = givenPaths(ofKind(declaredPaths(command), 'table', 'source', 'resumed'))
  guards.use(withMask(rows.reduce((mask, path) => mask | maskOfInput(path), 0)))
  await fetchInputs(command, output)
  guards.use(await guardInputs(command, output))
  return guards.move()
}

async function guardInputs(command: Command, output: Output): Promise<Disposable | undefined> {
  const declared = declaredPaths(command).filter(({ mayHaveParts, get }) => !(mayHaveParts && textsOf(get())[0]?.endsWith('/')))
  for (const { where, kind, get } of declared) refuseAddresses(where, kind, get())
  const [written] = ofKind(declared, 'output')
  const [target] = textsOf(written?.get())
  if (written === undefined || target === undefined) return undefined
  if (written.fileEndings && !written.fileEndings.some((ending) => target.endsWith(ending))) return undefined
  const { guardOutputFile } = await import('./output-file.ts')
  return guardOutputFile(target, output, {
    command: command.name(),
    inputs: givenPaths(ofKind(declared, 'table', 'source', 'model', 'records', 'resumed', 'input')),
    replaceable: givenPaths(declared.filter(({ isReplaceable }) => isReplaceable)),
    writesInPlace: written.writesInPlace === true,
    runFolders: written.isModelOfRun ? [] : givenPaths(ofKind(declared, 'run', 'resumed')),
  })
}
