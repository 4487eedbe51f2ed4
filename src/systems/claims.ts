import type { Claim } from './claim.ts'
import * as families from './family-claims.ts'

/** The claims of the built-in systems, by system id. They are kept apart from the algorithms, so that workers do not load them. */
export const builtInClaims: Readonly<Record<string, readonly Claim[]>> = Object.assign({}, ...Object.values(families))
