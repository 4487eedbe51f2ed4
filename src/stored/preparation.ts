/** A fitted transformer, as a separate file or within a model. Sites compare it by its hash, so it still has its first number. */
import { CheckpointError } from '../base/errors.ts'
import type { Format, Plain } from './format.ts'

export const preparationFormat: Format = {
  kind: 'tutti-preparation',
  version: 1,
  Fault: CheckpointError,
  migrations: [{ upTo: 1, migrate: withKindOfEncoder }],
}

/** 0.3.0 read only the basic settings of a text encoder. 0.4.0 and 0.5.0 read all, and wrote a `version` into its facts. */
function withKindOfEncoder(preparation: Plain): Plain {
  const ofFacts = ({ version, ...facts }: Plain): Plain => ({ isBasic: version === undefined, ...facts })
  const ofStep = (step: Plain): Plain => (step['kind'] === 'TextEmbedder' ? { ...step, facts: step['facts'].map(ofFacts) } : step)
  return { ...preparation, parts: preparation['parts'].map((part: Plain) => ({ ...part, steps: part['steps'].map(ofStep) })) }
}
