/** The folder of a comparison. */
import { ConfigError } from '../base/errors.ts'
import type { Format } from './format.ts'

const fields = ['form', 'version'] as const

/** `comparison.json`, with the flags for `--resume`. */
export const comparisonFormat: Format = { kind: 'tutti-comparison', version: 1, fields, Fault: ConfigError }

/** `results.json`, which tutti only writes. Raise its version if the meaning of a field changes. */
export const resultsFormat = { kind: 'tutti-results', version: 1, fields } as const satisfies Format
