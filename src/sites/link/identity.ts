/** The names, keys and invitations of a group. */
import { randomBytes } from 'node:crypto'
import * as v from 'valibot'
import { ConfigError } from '../../base/errors.ts'
import { brief } from '../../base/text/fault-text.ts'
import { hashOf } from '../../engine/privacy/ciphers.ts'

export const mostSites = 200

const namePattern = /^[\p{L}\p{N}][\p{L}\p{N}_.-]{0,39}$/u
/** The name of a group, a site or a table. It may become the name of a folder, but never a path. */
export const name = v.pipe(v.string(), v.regex(namePattern))
/** 32 bytes in base64url: a public key, a secret or a hash. */
export const token = v.pipe(v.string(), v.regex(/^[\w-]{43}$/))

export const asText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url')
export const asBytes = (text: string): Buffer => Buffer.from(text, 'base64url')
export const newToken = (): string => asText(randomBytes(32))
export const digestOf = (...parts: readonly (string | Uint8Array)[]): string => asText(hashOf(...parts))

/** @throws {ConfigError} unless `text` is a valid {@link name} */
export function requireName(what: string, text: string): string {
  if (typeof text === 'string' && namePattern.test(text)) return text
  throw new ConfigError(`${what}: invalid name — expected up to 40 letters, digits, dots and hyphens, got '${brief(String(text))}'`)
}

export const member = v.strictObject({ name, key: token })
export type Member = v.InferOutput<typeof member>

/** Names a key in topics and logins. */
export const idOf = (key: Uint8Array): string => Buffer.from(hashOf(key)).toString('hex', 0, 12)

/** These 32 characters are easy to tell apart. */
const alphabet = '0123456789ABCDEFGHJKMNPQRSTVWXYZ'

/** The number of sites, and 160 bits of the hash of all names and keys. Owners compare it, so the coordinator cannot add a site unnoticed. */
export function fingerprintOf(coordinator: string, members: readonly Member[]): string {
  const hash = hashOf(coordinator, ...members.flatMap((each) => [each.name, each.key]))
  return `${members.length}-${grouped(Array.from(hash, (byte) => alphabet[byte % 32]).join(''))}`
}

const grouped = (text: string): string => text.replaceAll(/(.{4})(?=.)/g, '$1-')

/** Reads a fingerprint as people type it. @throws {ConfigError} if it has the wrong length */
export function parseFingerprint(text: string): string {
  const plain = text.toUpperCase().replaceAll(/[\s-]/g, '').replaceAll('O', '0').replaceAll(/[IL]/g, '1')
  const [, sites, hash] = new RegExp(`^(\\d{1,3})([${alphabet}]{32})$`).exec(plain) ?? []
  if (hash) return `${sites}-${grouped(hash)}`
  throw new ConfigError(
    `--trust: not a fingerprint — expected the number of sites, and 8 groups of 4 letters and digits, got '${brief(text)}'`,
  )
}

/** How a site finds and recognises its coordinator. */
export const contact = v.object({
  group: name,
  url: v.pipe(v.string(), v.maxLength(500), v.regex(/^(wss|mqtts):\/\//), v.url()),
  /** The SHA-256 of the broker's certificate. Without it, an authority must have signed the certificate. */
  certificate: v.optional(token),
  coordinator: token,
})
export type Contact = v.InferOutput<typeof contact>

const invitation = v.object({ ...contact.entries, secret: token })
export type Invitation = v.InferOutput<typeof invitation>

const prefix = 'tutti-'

export const invitationText = (content: Invitation): string => prefix + asText(Buffer.from(JSON.stringify(content)))

/** Ignores the line breaks that mail programs add. @throws {ConfigError} without the text, which is a secret */
export function parseInvitation(text: string): Invitation {
  try {
    return v.parse(invitation, JSON.parse(asBytes(text.replaceAll(/\s/g, '').slice(prefix.length)).toString()))
  } catch {
    throw new ConfigError(`site join: the invitation is damaged — expected one long word that starts with ${prefix} (copy all of it)`)
  }
}

/** The topics of a group. Each site has one for each direction, and all get those of the coordinator's start and end. */
export function topicsOf(coordinator: Uint8Array) {
  const root = `tutti/${idOf(coordinator)}`
  return { all: `${root}/all`, up: (id: string) => `${root}/up/${id}`, down: (id: string) => `${root}/down/${id}` }
}
