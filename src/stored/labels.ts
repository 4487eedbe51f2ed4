import { CheckpointError } from '../base/errors.ts'
import type { Format } from './format.ts'

/** A saved `LabelEncoder`. */
export const labelsFormat: Format = { kind: 'tutti-labels', version: 1, Fault: CheckpointError }
