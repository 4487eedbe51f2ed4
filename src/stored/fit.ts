/** `fit.json`, with the progress of an unfinished `tutti fit` or `autofit`. */
import { CheckpointError } from '../base/errors.ts'
import type { Format, Plain } from './format.ts'
import { rulesOf030, rulesOf040, rulesOf050 } from './row-rules.ts'

export const fitFormat: Format = {
  kind: 'tutti-fit',
  version: 4,
  Fault: CheckpointError,
  migrations: [{ upTo: 3, migrate: withRowRules }],
}

/** Versions 1 to 3 have no number. 0.4.0 added `isLegacy`, and 0.5.0 the flag `isUntyped`. A script reads its rows itself. */
function withRowRules({ isLegacy = true, flags: given, ...state }: Plain): Plain {
  const { isUntyped = given !== undefined, ...flags } = given ?? {}
  const rowRules = isLegacy ? rulesOf030 : isUntyped ? rulesOf040 : rulesOf050
  return { ...state, ...(given && { flags }), rowRules }
}
