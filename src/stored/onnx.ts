/** The metadata that tutti adds to an ONNX file. */
import { ConfigError } from '../base/errors.ts'
import { type Format, metadataFields, type Plain } from './format.ts'

/** A network as JSON. Fingerprints and the approvals of sites contain it with its head, so a new version would change them. */
export const networkFormat: Format = { kind: 'tutti-model', version: 1, Fault: ConfigError }

/** With 0.3.0, `tutti predict` ranked all outputs of a policy with discrete actions. Later files turned that off with `answersActions`. */
function onnxFrom1(metadata: Plain): Plain {
  const { table } = metadata
  if (!table?.policy) return metadata
  const { answersActions, ...policy } = table.policy
  const ranksOutputs = !answersActions && !policy.environment.bounds
  return { ...metadata, table: { ...table, policy: ranksOutputs ? { ...policy, ranksOutputs } : policy } }
}

/** All other entries of the metadata. A migration also gets `table`, which is the parsed entry `tutti.table`. */
export const onnxFormat: Format = {
  kind: 'tutti-onnx',
  version: 2,
  migrations: [{ upTo: 1, migrate: onnxFrom1 }],
  fields: metadataFields,
}
