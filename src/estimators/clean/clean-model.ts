/** Removes the texts that a saved model never reads. It changes only the metadata, so the answers stay the same. */
import { readFileSync } from 'node:fs'
import { renewChecksum } from '../../base/files/onnx-checksum.ts'
import { splitFields } from '../../base/files/protobuf-fields.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { decodeSafetensors, safetensorsParts } from '../../base/files/safetensors.ts'
import { onnx } from '../../base/files/onnx-proto.ts'
import type { TransformerJSON } from '../../data/preprocessing/transformer.ts'
import { decodeFile } from '../../nn/pretrained/onnx-file/decode-file.ts'
import { preparationFormat } from '../../stored/preparation.ts'

/** The names of columns. */
export interface CleanedColumns {
  /** Their values were removed. */
  readonly removed: Set<string>
  /** The answers depend on their categories or words, and those may include rare ones. */
  readonly kept: Set<string>
}

/** The number of `ModelProto.metadata_props`. */
const metadataField = 14
const readsTexts = /^(StringEncoder|TextEmbedder|\w+Vectorizer)$/

/** @throws {DataError} {@link CheckpointError} if the file is damaged */
export function cleanModel(path: string): CleanedColumns {
  const found = { removed: new Set<string>(), kept: new Set<string>() }
  const bytes = readFileSync(path)
  if (path.toLowerCase().endsWith('.onnx')) {
    const metadataProps = decodeFile(path).metadataProps.map(({ key, value }) => ({ key: key!, value: cleanText(value ?? '', found) }))
    const [, others] = splitFields((at) => bytes[at], [0, bytes.length], metadataField)
    const file = Buffer.concat([...others.map((range) => bytes.subarray(...range)), onnx.ModelProto.encode({ metadataProps }).finish()])
    renewChecksum(file)
    if (found.removed.size > 0) replaceFile(path, file)
  } else {
    const { tensors, metadata } = decodeSafetensors(bytes, path)
    const cleaned = Object.fromEntries(Object.entries(metadata).map(([key, text]) => [key, cleanText(text, found)]))
    if (found.removed.size > 0) replaceFile(path, safetensorsParts(tensors, cleaned))
  }
  return found
}

/** The members of an ensemble are JSON within JSON. */
function cleanText(text: string, found: CleanedColumns): string {
  if (!/^[[{]/.test(text) || !text.includes(preparationFormat.kind)) return text
  const clean = (_: string, value: unknown): unknown => {
    if (typeof value === 'string') return cleanText(value, found)
    return (value as Partial<TransformerJSON> | null)?.format === preparationFormat.kind
      ? cleanPreparation(value as TransformerJSON, found)
      : value
  }
  return JSON.stringify(JSON.parse(text, clean))
}

function cleanPreparation(json: TransformerJSON, { removed, kept }: CleanedColumns): TransformerJSON {
  const columns = json.columns.map((column, at) => {
    if (!column.words) return column
    const steps = json.parts.filter((part) => part.columns.includes(at)).map((part) => part.steps.at(0))
    if (steps.some((step) => step?.kind !== 'TextEmbedder' && !/"(hideBelow|minDf)"/.test(JSON.stringify(step?.options ?? {}))))
      kept.add(column.name)
    if (column.words.length === 0 || steps.some((step) => !readsTexts.test(step?.kind ?? ''))) return column
    removed.add(column.name)
    return { ...column, words: [] }
  })
  return { ...json, columns }
}
