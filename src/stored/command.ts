/** `command.json`, with the flags of `tutti run`. */
import { CheckpointError } from '../base/errors.ts'
import type { Format, Plain } from './format.ts'

export const commandFormat: Format = {
  kind: 'tutti-command',
  version: 4,
  Fault: CheckpointError,
  migrations: [withModel, withListOfTexts].map((migrate) => ({ upTo: 3, migrate })),
}

/** Versions 1 to 3 have no number. The two flags marked versions 2 and 3, and the record has the rules that they stood for. */
function withModel({ isLegacy: _, isUntyped: __, ...settings }: Plain): Plain {
  return settings['data'] === undefined ? settings : { model: 'mlp:64,32', ...settings }
}

/** Before `--text` took several columns, it was one name. */
function withListOfTexts(settings: Plain): Plain {
  return typeof settings['text'] === 'string' ? { ...settings, text: [[settings['text']]] } : settings
}

/** The files through which other processes watch a running command. */
export const driverFormat: Format = { kind: 'tutti-driver', version: 1 }
