/** The folder of a coordinator, and its part of the checkpoint of a run between sites. */
import { CheckpointError, ConfigError } from '../base/errors.ts'
import type { Format, Plain } from './format.ts'

export const groupFormat: Format = { kind: 'tutti-group', version: 1, Fault: ConfigError }

/** `secrets.json`, which a site has too. */
export const secretsFormat: Format = { kind: 'tutti-secrets', version: 1, Fault: ConfigError }

/** 0.4.0 did not adapt the defaults of a training to the sites. 0.5.0 marked all other runs with `isLegacy: false`. */
function namedDefaults({ isLegacy = true, ...state }: Plain): Plain {
  return { ...state, defaults: isLegacy ? 'pooled' : 'adapted' }
}

/** The `state` in the coordinator's `latest.json`. */
export const groupRunFormat: Format = {
  kind: 'tutti-group-run',
  version: 2,
  migrations: [{ upTo: 1, migrate: namedDefaults }],
  Fault: CheckpointError,
}
