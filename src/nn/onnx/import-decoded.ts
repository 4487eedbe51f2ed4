import { whileDecoding } from '../../base/files/while-decoding.ts'
import { parseJson } from '../../base/files/parse-json.ts'
import { DataError } from '../../base/errors.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { type Model, modelFromJSON, type ModelJSON } from '../model.ts'
import { parameterLength } from '../parameter.ts'
import { importForeign } from './foreign.ts'
import type { ImportedModel, ImportOptions, ReadExternal } from './options.ts'
import { fingerprint } from './fingerprint.ts'
import { metadataKeys, metadataOf } from './metadata.ts'
import { floatsOf } from './operand.ts'
import { type ModelProto, readGraph } from './proto.ts'
import { bytesOf, floatsIn, readTensor } from './tensor.ts'

/** `importOnnx` for a decoded file, whose tensors it overwrites. It has its own module, because the public types must not need those of protobuf. */
export function importDecoded(file: ModelProto, options: ImportOptions): ImportedModel {
  return whileDecoding(() => importModel(file, options))
}

function importModel(file: ModelProto, options: ImportOptions): ImportedModel {
  const metadata = metadataOf(file.metadataProps, 'the ONNX file')
  const { external } = options
  const json = metadata[metadataKeys.model]
  if (json === undefined) return importForeign(readGraph(file, external, options), options)
  const model = modelFromJSON(parseJson(json) as ModelJSON)
  const { table, [metadataKeys.graph]: written } = metadata
  const names = new Set(model.parameters.map(({ name }) => name))
  if (written !== undefined && written !== fingerprint(file.graph ?? {}, names, (tensor) => bytesOf(tensor, external))) {
    if (table?.preparation)
      throw new DataError(
        'import: another program has changed the graph — expected the original file, because the preprocessing cannot be recovered from a graph',
      )
    return importForeign(readGraph(file, external, options), options)
  }
  return { model, values: valuesOf(model, file, external), ...(table ? { table } : {}) }
}

function valuesOf(model: Model, file: ModelProto, external: ReadExternal | undefined): Record<string, F32> {
  const stored = new Map(file.graph?.initializer?.map((tensor) => [tensor.name, tensor]))
  return Object.fromEntries(
    model.parameters.map((spec) => {
      const tensor = stored.get(spec.name)
      const raw = tensor?.rawData
      const length = parameterLength(spec)
      // Another program may have stored the same values in another encoding.
      if (tensor && !raw?.byteLength) return [spec.name, floatsOf(readTensor(tensor, external))]
      if (raw === undefined || raw === null || raw.byteLength !== 4 * length) {
        throw new DataError(
          `import: the values of ${spec.name} are damaged — expected ${4 * length} bytes, got ${raw?.byteLength ?? 'none'}`,
        )
      }
      return [spec.name, floatsIn(raw)]
    }),
  )
}
