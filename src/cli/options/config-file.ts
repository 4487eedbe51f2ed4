import { readFile } from 'node:fs/promises'
import { extname } from 'node:path'
import { parseJson } from '../../base/files/parse-json.ts'
import { kinds } from '../../base/option-checks.ts'
import { withSecretsAside } from '../../workflows/read/local-copies.ts'
import type { Output } from '../terminal/output.ts'
import { refuseAddresses } from '../files/command-paths.ts'
import { importUserModule } from '../../run/user-code/user-module.ts'
import { ConfigError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { camelCase } from '../terminal/parse.ts'
import type { RunOption, Settings } from './run-options.ts'
import { flagOf } from '../../workflows/flags.ts'

/**
 * Reads options from a JSON file, or from a module (`.ts`, `.js`) whose default export is an object or a function that returns one. Keys
 * may be in camelCase or kebab-case.
 * @throws {ConfigError} naming the file, and the position of a JSON syntax error
 */
export async function loadConfigFile(file: string): Promise<Readonly<Record<string, unknown>>> {
  const value = extname(file) === '.json' ? await readJson(file) : await readModule(file)
  if (!isRecord(value)) {
    throw new ConfigError(`config: ${file} holds no options — expected an object such as {"workers": 2}, got ${kindOf(value)}`)
  }
  return Object.fromEntries(Object.entries(value).map(([key, entry]) => [camelCase(key), entry]))
}

/** The settings of `--config`. The address of their table has no secrets, like that of `--data`. */
export async function readSettings(file: string, options: readonly RunOption[], output: Output): Promise<Settings> {
  const settings = settingsOfFile(await loadConfigFile(file), options, file)
  return typeof settings['data'] === 'string' ? { ...settings, data: withSecretsAside(settings['data'], output) } : settings
}

async function readJson(file: string): Promise<unknown> {
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    const got = error.code === 'ENOENT' ? 'no such file' : error.message
    throw new ConfigError(`config: ${file} cannot be read — expected a .json, .ts or .js file, got ${got}`)
  })
  try {
    return parseJson(text)
  } catch (error) {
    throw new ConfigError(`config: ${file} is not JSON — ${(error as Error).message.replace(/\s+/g, ' ')}`)
  }
}

async function readModule(file: string): Promise<unknown> {
  const exported = (await importUserModule(file))['default']
  return typeof exported === 'function' ? await (exported as () => unknown)() : exported
}

function kindOf(value: unknown): string {
  return value === undefined ? 'no default export' : value === null ? 'null' : Array.isArray(value) ? 'an array' : typeof value
}

/** Reads the values of a configuration file with the parsers of the command line. @throws {ConfigError} naming file and option. */
export function settingsOfFile(values: Readonly<Record<string, unknown>>, options: readonly RunOption[], file: string): Settings {
  const known = options.map((option) => option.name)
  const key = Object.keys(values).find((each) => !known.includes(each))
  if (key !== undefined)
    throw new ConfigError(`config: ${file}: unknown option '${key}'${didYouMean(key, known) || ` — expected one of ${known.join(', ')}`}`)
  for (const { name, path } of options) if (path) refuseAddresses(flagOf(name), path.kind, values[name])
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, readValue(options.find((option) => option.name === name)!, value, file)]),
  )
}

function readValue(option: RunOption, value: unknown, file: string): unknown {
  try {
    if (option.name === 'set' && isRecord(value)) return Object.entries(value)
    if (option.repeatable) return (Array.isArray(value) ? value : [value]).map((entry) => option.parse(textOf(entry)))
    return option.parse(textOf(value))
  } catch (error) {
    throw new ConfigError(`config: ${file}: ${option.name}: ${(error as Error).message}`)
  }
}

/** Converts a value of a configuration file to the text that the flag would have. */
function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join(',')
  if (isRecord(value)) {
    const [entry, ...more] = Object.entries(value)
    if (entry !== undefined && more.length === 0) return `${entry[0]}=${String(entry[1])}`
    throw new ConfigError(`expected a value as on the command line, got ${JSON.stringify(value)}`)
  }
  return String(value)
}

const isRecord = (value: unknown): value is Record<string, unknown> => kinds.object.fits(value)
