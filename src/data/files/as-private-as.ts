/** Decides who may read the files that come from some rows. */
import { maskFor, onlyOwner, withMask } from '../../base/files/private-files.ts'
import { isAddress } from '../../base/text/address.ts'
import type { Dataset, DatasetSource } from '../dataset.ts'
import { portableSource, remoteKind } from '../remote/remote-source.ts'

/** A link is open to everyone, unless it may have a secret. Pipes, buckets, databases and brokers may be private. */
export function maskOfInput(path: string): number {
  if (remoteKind(path) === 'http' && portableSource(path) === path) return 0
  return remoteKind(path) !== undefined || isAddress(path) ? onlyOwner : maskFor(path)
}

const ofRemoteRows = new WeakMap<object, number>()

/** Remembers where rows without a `source` came from. */
export function withInput(rows: Dataset, path: string): Dataset {
  ofRemoteRows.set(rows.features, maskOfInput(path))
  return rows
}

const maskOf = (source: DatasetSource | undefined): number =>
  source?.kind === 'file' ? maskFor(source.path) : source?.kind === 'derived' ? maskOf(source.of) : 0

/** Until the result is disposed, new files are no more readable than the input that these rows came from. */
export function asPrivateAs(rows: unknown): Disposable | undefined {
  const { source, features } = (rows ?? {}) as Partial<Dataset>
  return withMask(maskOf(source) | ((features && ofRemoteRows.get(features)) ?? 0))
}
