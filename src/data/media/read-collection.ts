import { kinds, oneOf, requireKind, requireOptions } from '../../base/option-checks.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { note } from '../../base/warn.ts'
import { textList } from '../readers/reader.ts'
import type { Collection } from './collection.ts'
import type { LabelOptions } from './sources/source.ts'

interface CollectionOptions extends LabelOptions {
  /** For a table: the column of the labels (default: the last one). */
  readonly target?: string
  /** The kind of the labels; `text` means transcripts (default: detected). */
  readonly task?: 'classes' | 'values' | 'text'
  /** For a table: columns of paths that the model does not read. */
  readonly ignore?: readonly string[]
  /** For a table: a column such as the speaker, for the option `split: 'by:COLUMN'` of the run. */
  readonly group?: string
  /** The labels that mean that a row has none (default: ?, NA, NaN, null and None, except in transcripts). For masks: the unlabelled value. */
  readonly missingValues?: readonly string[]
}

/**
 * Lists recordings, images or clips with their labels, for `runWorkload`. The workers of the run decode the files.
 * @param path - A folder, a table with a column of paths, COCO JSON, or the YAML file of YOLO
 * @throws {DataError} with the row, if a file is missing
 */
export async function readCollection(path: string, options: CollectionOptions = {}): Promise<Collection> {
  requireKind('readCollection', 'path', kinds.text, path)
  requireOptions('readCollection', options, {
    target: kinds.text,
    task: oneOf('classes', 'values', 'text'),
    ignore: textList,
    group: kinds.text,
    missingValues: textList,
    frame: oneOf('upright', 'stored'),
    masks: oneOf('classes', 'objects'),
  })
  const { openCollection } = await import('./find-collection.ts')
  return await openCollection(path, { ...options, note: (text) => note(shownText(text)) })
}
