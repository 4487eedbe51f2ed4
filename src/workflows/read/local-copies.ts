/** The local copies of the remote tables and models that a command reads. They last until the command ends. */
import { shownAddress } from '../../base/text/address.ts'
import { counted } from '../../base/text/format.ts'
import type { CopyOptions, LocalCopy } from '../../data/remote/copy-folder.ts'
import { portableSource, remoteKind, remoteName } from '../../data/remote/remote-source.ts'
import { showLoading } from './show-loading.ts'
import type { Reporter } from '../caller.ts'
import { present } from '../../base/present.ts'

interface Known {
  /** The addresses as the user gave them, by their forms without secrets. */
  readonly addresses: Map<string, string>
  readonly copies: Map<string, LocalCopy>
}

/** Each command has its own output. */
const ofCommands = new WeakMap<Reporter, Known>()

function knownTo(output: Reporter): Known {
  if (!ofCommands.has(output)) ofCommands.set(output, { addresses: new Map(), copies: new Map() })
  return ofCommands.get(output)!
}

/** Returns an address without its secrets, so that no record or message can get them. {@link localPath} still logs in with them. */
export function withSecretsAside(source: string, output: Reporter): string {
  if (remoteKind(source) === undefined) return source
  const shown = portableSource(source)
  if (shown !== source) knownTo(output).addresses.set(shown, source)
  return shown
}

/** The path of a local file, or of the copy of a remote one. Standard input can be read only once, so a second call gets the same copy. */
export async function localPath(
  source: string,
  options: Pick<CopyOptions, 'query' | 'keepsTypes' | 'encoding' | 'only'>,
  output: Reporter,
): Promise<string> {
  if (remoteKind(source) === undefined) return source
  const { addresses, copies } = knownTo(output)
  const { localCopy } = await import('../../data/remote/local-copy.ts')
  const copy =
    copies.get(source) ??
    (await showLoading(output, remoteName(source), (onProgress) =>
      localCopy(addresses.get(source) ?? source, { ...options, ...present({ signal: output.signal }), onProgress }),
    ))
  copies.set(source, copy)
  output.aliases.set(copy.path, source === '-' ? 'stdin' : shownAddress(source).replace(/\/+$/, ''))
  if (copy.bucket !== undefined) output.aliases.set(copy.bucket, source.split('/', 3).join('/'))
  return copy.path
}

/** Prints the number of rows of a pipe or a query, because the user has no file in which to count them. */
export function noteRowsRead(path: string, rows: number, output: Reporter, unit = 'row'): void {
  const [source = ''] = [...knownTo(output).copies].find(([, copy]) => copy.path === path) ?? []
  if (['stdin', 'postgres'].includes(remoteKind(source) ?? '')) output.note(`read ${counted(rows, unit)} from ${remoteName(source)}`)
}

export function removeCopies(output: Reporter): void {
  for (const copy of knownTo(output).copies.values()) copy[Symbol.dispose]()
  ofCommands.delete(output)
}
