/** The files of a stream. */
import { CheckpointError } from '../base/errors.ts'
import { type Format, metadataFields } from './format.ts'

/** The metadata of its `model.safetensors`. */
export const streamModelFormat: Format = { kind: 'tutti-stream-model', version: 1, fields: metadataFields, Fault: CheckpointError }

/** The driver's part of its checkpoint. */
export const bookmarkFormat: Format = { kind: 'tutti-bookmark', version: 1, Fault: CheckpointError }
