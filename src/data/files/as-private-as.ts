import { maskFor, withMask } from '../../base/files/private-files.ts'
import type { Dataset, DatasetSource } from '../dataset.ts'

const maskOf = (source: DatasetSource | undefined): number =>
  source?.kind === 'file' ? maskFor(source.path) : source?.kind === 'derived' ? maskOf(source.of) : 0

/** Until the result is disposed, new files are no more readable than the file that these rows came from. */
export const asPrivateAs = (rows: unknown): Disposable | undefined => withMask(maskOf((rows as Partial<Dataset> | undefined)?.source))
