import type { CorpusId } from '../corpora/index.ts'
import type { CifarOptions } from '../readers/cifar.ts'
import type { CsvOptions } from '../readers/csv-options.ts'
import type { IdxOptions } from '../readers/idx.ts'
import type { LibsvmOptions } from '../readers/libsvm.ts'
import type { Task } from './task.ts'

/** One file of a registered dataset. */
export interface RegistryFile {
  /** The file name in a data folder. The file is found with or without `.gz`. */
  readonly name: string
  /** SHA-256 (hex) of the uncompressed content, so that every compression of it is accepted. */
  readonly sha256: string
  /** Bytes of the uncompressed content. */
  readonly contentBytes: number
  /** URLs to download the file from. If there are none, the user must copy it to a data folder. */
  readonly urls: readonly string[]
}

/** Makes a {@link RegistryFile}. */
export function file(name: string, contentBytes: number, sha256: string, urls: readonly string[] = []): RegistryFile {
  return { name, sha256, contentBytes, urls }
}

/** How to read the training rows or the test rows from the files. */
export interface RegistryPart<O> {
  /** Index in `files`. */
  readonly file: number
  /** Index of the file of labels, for `idx`. */
  readonly labels?: number
  readonly rows: number
  readonly options: O
}

interface EntryBase {
  readonly id: string
  readonly title: string
  readonly task: Task
  /** Where the rows come from. */
  readonly origin: string
  readonly licence: string
  /** Folder names under a data root. */
  readonly folders: readonly string[]
  readonly files: readonly RegistryFile[]
  /** Number of training rows for the predefined sizes S and M. */
  readonly sizes?: { readonly S: number; readonly M: number }
}

interface EntryOf<R extends string, O> extends EntryBase {
  readonly reader: R
  readonly train: RegistryPart<O>
  readonly test?: RegistryPart<O>
}

/** A real dataset in one file format: its location, its checksums and its reader options. */
export type FileEntry =
  EntryOf<'idx', IdxOptions> | EntryOf<'cifar', CifarOptions> | EntryOf<'csv', CsvOptions> | EntryOf<'libsvm', LibsvmOptions>

/** A real dataset that has its own reading code in `corpora/`. */
export interface CorpusEntry extends EntryBase {
  readonly reader: 'corpus'
  readonly corpus: CorpusId
  /** The number of rows with the default options. */
  readonly train: { readonly rows: number }
  readonly test: { readonly rows: number }
  /** The option that `sizes` sets (default: `rows`). */
  readonly sizesAre?: 'tokens'
}

/** A real dataset. */
export type RegistryEntry = FileEntry | CorpusEntry

/** An entry in a table of datasets, where the key is its id. */
export type ListedEntry<E = RegistryEntry> = E extends unknown ? Omit<E, 'id'> : never
