/** The folders of groups and sites. They hold private keys, so only their user may open them. */
import { chmodSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import * as v from 'valibot'
import { ConfigError } from '../../base/errors.ts'
import { replaceFile, writeError } from '../../base/files/replace-file.ts'
import { KeyPair } from '../../engine/privacy/ciphers.ts'
import { type Format, headOf, upgraded } from '../../stored/format.ts'
import { secretsFormat } from '../../stored/group.ts'
import { issueText } from './codec.ts'
import { asBytes, asText, token } from './identity.ts'

/** The folder of all groups and sites of this user. */
export const homeFolder = (given?: string): string => resolve(given ?? (process.env['TUTTI_HOME'] || join(homedir(), '.tutti')))

export function makePrivateFolder(dir: string): void {
  try {
    mkdirSync(dir, { recursive: true, mode: 0o700 })
    chmodSync(dir, 0o700)
  } catch (cause) {
    throw writeError(dir, cause)
  }
}

/** Replaces a file that only this user may read. */
export function writePrivate(path: string, content: object): void {
  try {
    // `replaceFile` keeps the mode of an existing file.
    if (!existsSync(path)) writeFileSync(path, '', { mode: 0o600 })
  } catch (cause) {
    throw writeError(path, cause)
  }
  replaceFile(path, Buffer.from(`${JSON.stringify(content, undefined, 2)}\n`))
}

/**
 * Returns the content of a file without its head.
 * @param format - Undefined for a list, which has no head
 * @throws {ConfigError} with the field that is wrong, but never with its value
 */
export function readChecked<Schema extends v.GenericSchema>(
  format: Format | undefined,
  schema: Schema,
  path: string,
  adviceFor?: (issue: v.BaseIssue<unknown>) => string,
): v.InferOutput<Schema> {
  let [text, content]: [string, unknown] = ['', undefined]
  try {
    text = readFileSync(path, 'utf8').replace(/^\uFEFF/, '')
    content = JSON.parse(text)
  } catch (cause) {
    const [, at] = /at position (\d+)/.exec((cause as Error).message) ?? []
    const where = at ? ` in line ${text.slice(0, Number(at)).split('\n').length}` : ''
    const why =
      cause instanceof SyntaxError ? `it is not valid JSON${where} (check its commas and quotes)` : (cause as NodeJS.ErrnoException).code
    throw new ConfigError(`${path} cannot be read: ${why}`)
  }
  if (format && v.is(v.looseObject({}), content)) {
    const { format: _, version: __, ...fields } = upgraded(format, content, path)
    content = fields
  }
  const result = v.safeParse(schema, content, { abortEarly: true })
  if (result.success) return result.output
  throw new ConfigError(`${path}: ${issueText(result.issues[0])}${adviceFor?.(result.issues[0]) ?? ''}`)
}

/** The secrets of a member. `login` is the password of a site at the built-in broker, and `tls` the private key of that broker. */
const secrets = v.object({ key: token, login: v.optional(token), tls: v.optional(v.string()) })
const secretsFile = 'secrets.json'

export function writeSecrets(dir: string, keys: KeyPair, more: { readonly login?: string; readonly tls?: string }): void {
  writePrivate(join(dir, secretsFile), { ...headOf(secretsFormat), key: asText(keys.secret), ...more })
}

/** @throws {ConfigError} if other users can read them */
export function readSecrets(dir: string): Omit<v.InferOutput<typeof secrets>, 'key'> & { readonly keys: KeyPair } {
  const path = join(dir, secretsFile)
  const { key, ...more } = readChecked(secretsFormat, secrets, path)
  if (process.platform !== 'win32' && (statSync(path).mode & 0o077) !== 0)
    throw new ConfigError(`sites: other users can read the private key in ${path} (run chmod 600 on it)`)
  return { keys: new KeyPair(asBytes(key)), ...more }
}
