/** Removes the texts that a saved model never reads. It changes only the metadata, so the answers stay the same. */
import { readFileSync } from 'node:fs'
import { renewChecksum } from '../../base/files/onnx-checksum.ts'
import { onnx } from '../../base/files/onnx-proto.ts'
import { splitFields } from '../../base/files/protobuf-fields.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { decodeSafetensors, safetensorsParts } from '../../base/files/safetensors.ts'
import { isHiddenMark } from '../../data/preprocessing/private-values.ts'
import type { ColumnInfo } from '../../data/preprocessing/table.ts'
import type { TransformerJSON } from '../../data/preprocessing/transformer.ts'
import { decodeFile } from '../../nn/pretrained/onnx-file/decode-file.ts'
import { preparationFormat } from '../../stored/preparation.ts'

/** What a model has of its columns. */
export interface CleanedColumns {
  /** The names of those whose values were removed. */
  readonly removed: Set<string>
  /** Those whose categories the answers depend on, by name. */
  readonly listed: Map<string, ColumnInfo>
  /** The names of those whose words the answers depend on. */
  readonly spelled: Set<string>
}

/** The number of `ModelProto.metadata_props`. */
const metadataField = 14
const readsTexts = /^(StringEncoder|TextEmbedder|\w+Vectorizer)$/

/** @param unused - The names of the columns that the model does not read @throws {DataError} {@link CheckpointError} if the file is damaged */
export function cleanModel(path: string, unused: ReadonlySet<string>): CleanedColumns {
  const found: CleanedColumns = { removed: new Set(), listed: new Map(), spelled: new Set() }
  const clean = (text: string): string => noteColumns(withoutUnread(text, unused, found.removed), found)
  const bytes = readFileSync(path)
  if (path.toLowerCase().endsWith('.onnx')) {
    const metadataProps = decodeFile(path).metadataProps.map(({ key, value }) => ({ key: key!, value: clean(value ?? '') }))
    const [, others] = splitFields((at) => bytes[at], [0, bytes.length], metadataField)
    const file = Buffer.concat([...others.map((range) => bytes.subarray(...range)), onnx.ModelProto.encode({ metadataProps }).finish()])
    renewChecksum(file)
    if (found.removed.size > 0) replaceFile(path, file)
  } else {
    const { tensors, metadata } = decodeSafetensors(bytes, path)
    const cleaned = Object.fromEntries(Object.entries(metadata).map(([key, text]) => [key, clean(text)]))
    if (found.removed.size > 0) replaceFile(path, safetensorsParts(tensors, cleaned))
  }
  return found
}

interface Changes {
  column(column: ColumnInfo): ColumnInfo
  preparation(json: TransformerJSON): TransformerJSON
}

/** Changes each column of texts and each preparation in a value of the metadata. The members of an ensemble are JSON within JSON. */
function changed(text: string, changes: Changes): string {
  if (!/^[[{].*"words\\*":/s.test(text)) return text
  const change = (_: string, value: unknown): unknown => {
    if (typeof value === 'string') return changed(value, changes)
    const { format, name, words } = (value ?? {}) as Readonly<Record<string, unknown>>
    if (format === preparationFormat.kind) return changes.preparation(value as TransformerJSON)
    return typeof name === 'string' && Array.isArray(words) ? changes.column(value as ColumnInfo) : value
  }
  return JSON.stringify(JSON.parse(text, change))
}

/** The kind of the first step of each part that reads a column. */
const readersOf = ({ parts }: TransformerJSON, at: number): string[] =>
  parts.filter(({ columns }) => columns.includes(at)).map(({ steps }) => steps[0]?.kind ?? 'passthrough')

function withoutUnread(text: string, unused: ReadonlySet<string>, removed: Set<string>): string {
  function emptied(column: ColumnInfo): ColumnInfo {
    if (!column.words?.length) return column
    removed.add(column.name)
    return { ...column, words: [] }
  }
  return changed(text, {
    column: (column) => (unused.has(column.name) ? emptied(column) : column),
    preparation: (json) => ({
      ...json,
      columns: json.columns.map((column, at) => (readersOf(json, at).every((kind) => readsTexts.test(kind)) ? emptied(column) : column)),
    }),
  })
}

function noteColumns(text: string, { listed, spelled }: CleanedColumns): string {
  return changed(text, {
    column(column) {
      const words = column.words!.filter((word) => !isHiddenMark(word))
      if (words.length > (listed.get(column.name)?.words?.length ?? 0)) listed.set(column.name, { ...column, words })
      return column
    },
    preparation(json) {
      for (const { columns, steps } of json.parts)
        if (steps[0]?.facts.some((fact) => /"terms":|"analyzer":"word"/.test(JSON.stringify(fact))))
          for (const at of columns) spelled.add(json.columns[at].name)
      return json
    },
  })
}
