/** The metadata in the safetensors file of an estimator, a pipeline, a ranker or a model of links. Each member of a model has its own. */
import { CheckpointError } from '../base/errors.ts'
import { type Format, metadataFields } from './format.ts'

export const estimatorFormat: Format = { kind: 'tutti-estimator', version: 1, fields: metadataFields, Fault: CheckpointError }
