import { ConfigError } from '../../base/errors.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { importsModule } from '../../systems/reinforcement/parts/gym/gym-id.ts'
import type { Settings } from './run-options.ts'

/**
 * A run folder may come from someone else, so it never decides which Python module is imported.
 * @param given - The settings that the user has typed
 */
export function requireNamedModule(option: string, settings: Settings, given: readonly Settings[]): void {
  for (const id of [settings[option]].flat())
    if (typeof id === 'string' && importsModule(id) && !given.some((each) => [each[option]].flat().includes(id)))
      throw new ConfigError(shownText(`resume: this run imports a Python module (if you trust it, add --${option} ${id})`))
}
