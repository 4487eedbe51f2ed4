/** fast-check with a fixed seed, so that a property test has the same cases in every run. `PROPERTY_SEED` selects other cases. */
import * as fc from 'fast-check'

fc.configureGlobal({ seed: Number(process.env['PROPERTY_SEED'] ?? 1) })

export { fc }
