/** The folder of a coordinator: its secrets, and `group.json` with the address, the members and the open invitations. */
import { X509Certificate } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { join } from 'node:path'
import * as v from 'valibot'
import { ConfigError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { brief } from '../../base/text/fault-text.ts'
import { KeyPair } from '../../engine/privacy/ciphers.ts'
import { isLocked, lockFolder } from '../../engine/records/folder-lock.ts'
import { headOf } from '../../stored/format.ts'
import { groupFormat } from '../../stored/group.ts'
import { calendarMs, dayMs } from '../link/calendar.ts'
import { addressOf, certificateHash } from '../link/dial.ts'
import { asText, contact, digestOf, fingerprintOf, invitationText, member, newToken, requireName, token } from '../link/identity.ts'
import { homeFolder, makePrivateFolder, readChecked, writePrivate, writeSecrets } from '../link/private-files.ts'

const state = v.object({
  contact,
  /** Present for the built-in broker: where it listens, and its certificate. */
  listen: v.optional(v.string()),
  certificate: v.optional(v.string()),
  /** In the order of their ranks. `login` is the hash of a password. */
  members: v.array(v.object({ ...member.entries, login: token })),
  invitations: v.array(v.object({ hash: token, expires: v.string() })),
})
export type GroupState = v.InferOutput<typeof state>

export const invitationDays = 7

const pathOf = (dir: string): string => join(dir, 'group.json')
export const readGroup = (dir: string): GroupState => readChecked(groupFormat, state, pathOf(dir))
export const writeGroup = (dir: string, content: GroupState): void => writePrivate(pathOf(dir), { ...headOf(groupFormat), ...content })

export const groupFingerprint = ({ contact, members }: GroupState): string => fingerprintOf(contact.coordinator, members)
export const openInvitations = ({ invitations }: GroupState) => invitations.filter(({ expires }) => Date.parse(expires) > calendarMs())

/** @param name - May be left out if there is only one group @throws {ConfigError} if there is no such group */
export function findGroup(name: string | undefined, home?: string): string {
  const parent = join(homeFolder(home), 'groups')
  const names = (existsSync(parent) ? readdirSync(parent) : []).filter((each) => existsSync(pathOf(join(parent, each))))
  const chosen = name ?? (names.length === 1 ? names[0] : undefined)
  if (chosen !== undefined && names.includes(chosen)) return join(parent, chosen)
  if (names.length === 0) throw new ConfigError(`group: ${parent} has no group (start with tutti group create NAME --address HOST:PORT)`)
  const problem = name === undefined ? 'there are several groups' : `unknown group '${brief(name)}'`
  throw new ConfigError(`group: ${problem}${didYouMean(name ?? '', names) || ` — expected --group ${names.join(' or ')}`}`)
}

/** Only one program at a time may be the coordinator, or change the members. */
export function holdGroup(dir: string): Disposable {
  if (isLocked(dir)) throw new ConfigError(`group: another program is using ${dir} (wait until it has ended)`)
  return lockFolder(dir)
}

export interface CreateOptions {
  /** `HOST:PORT`, where the sites reach the built-in broker. */
  readonly address?: string | undefined
  /** `PORT` or `HOST:PORT`, if the broker listens elsewhere, such as behind a load balancer. */
  readonly listen?: string | undefined
  /** The URL of another broker. */
  readonly broker?: string | undefined
  /** The PEM file of that broker's certificate, unless an authority has signed it. */
  readonly certificate?: string | undefined
  readonly home?: string | undefined
}

/** @returns the folder of the new group @throws {ConfigError} if it exists */
export async function createGroup(name: string, { address, listen, broker, certificate, home }: CreateOptions): Promise<string> {
  const dir = join(homeFolder(home), 'groups', requireName('group create', name))
  if (existsSync(pathOf(dir)))
    throw new ConfigError(`group create: ${name} exists already in ${dir} (use tutti group invite, or delete that folder to start again)`)
  if ((address === undefined) === (broker === undefined) || (broker === undefined ? certificate : listen) !== undefined)
    throw new ConfigError('group create: expected --address HOST:PORT and perhaps --listen, or else --broker URL and perhaps --certificate')
  const url = broker ?? `wss://${address}`
  const parsed = URL.canParse(url) ? new URL(url) : undefined
  if (!parsed?.hostname || !/^(wss|mqtts):\/\//.test(url) || (address !== undefined && !/^[^/@]+:\d+$/.test(address)))
    throw new ConfigError(
      `group create: invalid address — expected ${broker ? 'wss://HOST:PORT or mqtts://HOST:PORT' : 'HOST:PORT, such as hub.example.org:443 or [2001:db8::1]:443'}`,
    )
  const { host, port } = addressOf(parsed)
  if (host === '0.0.0.0' || host === '::')
    throw new ConfigError(`group create: sites cannot dial ${host} — expected the name or address at which they reach this machine`)
  const own =
    broker === undefined
      ? { listen: listen ?? (isLoopback(host) ? `${parsed.hostname}:${port}` : String(port)), ...(await newCertificate(host)) }
      : undefined
  if (own) listenAddress(own.listen)
  const pinned = own ? new X509Certificate(own.certificate) : certificate === undefined ? undefined : readCertificate(certificate)
  const keys = new KeyPair()
  makePrivateFolder(dir)
  writeSecrets(dir, keys, own ? { tls: own.key } : {})
  const known = { group: name, url, certificate: pinned && certificateHash(pinned.raw), coordinator: asText(keys.publicKey) }
  writeGroup(dir, { contact: known, listen: own?.listen, certificate: own?.certificate, members: [], invitations: [] })
  return dir
}

const isLoopback = (host: string): boolean => host === 'localhost' || host === '::1' || host.startsWith('127.')

/** @throws {ConfigError} unless the text is `PORT` or `HOST:PORT` */
export function listenAddress(text: string): { readonly host: string | undefined; readonly port: number } {
  const [, host, port] = /^(?:\[?([^[\]]+?)\]?:)?(\d{1,5})$/.exec(text) ?? []
  if (Number(port) >= 1 && Number(port) <= 65_535) return { host, port: Number(port) }
  throw new ConfigError(`group: invalid listen — expected PORT or HOST:PORT, got '${brief(text)}'`)
}

function readCertificate(path: string): X509Certificate {
  try {
    return new X509Certificate(readFileSync(path))
  } catch {
    throw new ConfigError(`--certificate: ${path} cannot be read — expected a certificate in PEM`)
  }
}

/** Sites recognise the certificate by its hash, so it need not expire. */
async function newCertificate(host: string): Promise<{ readonly certificate: string; readonly key: string }> {
  const { generate } = await import('selfsigned')
  const altNames = [isIP(host) ? ({ type: 7, ip: host } as const) : ({ type: 2, value: host } as const)]
  const made = await generate([{ name: 'commonName', value: 'tutti group' }], {
    ...{ keyType: 'ec', algorithm: 'sha256', notAfterDate: new Date(calendarMs() + 30 * 365 * dayMs) },
    extensions: [{ name: 'subjectAltName', altNames }],
  })
  return { certificate: made.cert, key: made.private }
}

/** Returns new invitations, each for one site. Only their hashes are kept. */
export function invite(dir: string, count: number): string[] {
  using _ = holdGroup(dir)
  const group = readGroup(dir)
  const secrets = Array.from({ length: count }, newToken)
  const expires = new Date(calendarMs() + invitationDays * dayMs).toISOString()
  writeGroup(dir, { ...group, invitations: [...openInvitations(group), ...secrets.map((secret) => ({ hash: digestOf(secret), expires }))] })
  return secrets.map((secret) => invitationText({ ...group.contact, secret }))
}

/** @throws {ConfigError} if the group has no such site */
export function removeSite(dir: string, name: string): GroupState {
  using _ = holdGroup(dir)
  const group = readGroup(dir)
  const names = group.members.map((each) => each.name)
  if (!names.includes(name))
    throw new ConfigError(
      `group remove: unknown site '${brief(name)}'${didYouMean(name, names) || ` — expected one of ${names.join(', ')}`}`,
    )
  const changed = { ...group, members: group.members.filter((each) => each.name !== name) }
  writeGroup(dir, changed)
  return changed
}
