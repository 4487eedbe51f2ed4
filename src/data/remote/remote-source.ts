/** The names of tables that are not local files: `-` for standard input, and addresses. */
import { basename, resolve } from 'node:path'
import { unescape as unescaped } from 'node:querystring'
import { ConfigError, DataError } from '../../base/errors.ts'
import { shownAddress, withoutSecrets } from '../../base/text/address.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { wildcard } from '../files/path-pattern.ts'
import { hash } from 'node:crypto'

/** SQLAlchemy adds the name of its driver to the scheme. */
const patterns = { stdin: /^-$/, http: /^https?:\/\//i, s3: /^s3a?:\/\//i, postgres: /^postgres(ql)?(\+\w+)?:\/\//i }

export type RemoteKind = keyof typeof patterns

/** Undefined for a local path, and for an address that tutti cannot read. */
export function remoteKind(source: string): RemoteKind | undefined {
  return (Object.keys(patterns) as RemoteKind[]).find((kind) => patterns[kind].test(source))
}

/** PostgreSQL allows several hosts, or a user without a host. A URL can have these only as parameters. */
function withHostsAsParameters(address: string): string {
  const parts = /^([^/]+)\/\/(?:([^:/?#]*)(?::([^/?#]*))?@)?([^@/?#]*)(\/[^@?#]*)?(?:\?([^@=]*=.*))?$/.exec(address)
  if (!parts) return address
  const [, scheme, user = '', password = '', list, path = '/', query] = parts
  const places = list.split(',').map((place) => /^\[?((?<=\[)[^\]]*|[^:]*)\]?(?::(\d*))?$/.exec(place))
  if (places.includes(null) || (places.length === 1 && places[0]![1] !== '')) return address
  const [host, port] = [1, 2].map((part) => places.map((place) => place![part]).join())
  const given = Object.entries({ host, port, user, password }).filter(([, value]) => value !== '')
  const parameters = new URLSearchParams(given.map(([name, value]): [string, string] => [name, unescaped(value)]))
  return `${scheme}//${path}?${[parameters.toString(), query].filter(Boolean).join('&')}`
}

/** @throws {ConfigError} if the address is malformed */
export function urlOf(address: string): URL {
  const text = remoteKind(address) === 'postgres' ? withHostsAsParameters(address) : address
  const url = URL.canParse(text) ? new URL(text) : undefined
  // An unescaped "/", "?" or "#" in a password can move the rest of it behind the host.
  const isSplit = remoteKind(address) === 'postgres' && url?.username === '' && /^[^=]*@/.test(url.pathname + url.search + url.hash)
  if (url && !isSplit) return url
  const fix = 'percent-encode special characters of the password, such as %23 for #'
  throw new ConfigError(faultText('data: the address cannot be read', 'SCHEME://USER:PASSWORD@HOST/NAME', shownAddress(address), fix))
}

/** On the web, any long value may be a token. */
function isSecret(parameter: string, kind: RemoteKind): boolean {
  const isToken = kind === 'http' && /^(code|auth\w*|jwt|session\w*|pass)=|=.{24}/i.test(parameter)
  return isToken || withoutSecrets(`x://?${parameter}`) !== `x://?${parameter}`
}

/** Whether this is the saved form of a link, which leads nowhere. */
export const isHiddenLink = (address: string): boolean => /^https?:\/\/[^/]+\/hidden-[\da-f]{8}\/[^/?]*$/.test(address)

/**
 * The form of a source that may be saved: an absolute path, or an address without secrets. Any folder or parameter of a link may be one,
 * so a hash replaces them.
 */
export function portableSource(source: string): string {
  const kind = remoteKind(source)
  if (kind === undefined) return resolve(source)
  if (kind === 'stdin' || kind === 's3' || isHiddenLink(source)) return source
  const plain = withoutKeys(source)
  if (kind === 'postgres') return plain
  const { origin, pathname } = new URL(plain)
  const name = pathname.split('/').at(-1)!
  return plain === `${origin}/${name}` ? plain : `${origin}/hidden-${hash('sha256', plain).slice(0, 8)}/${name}`
}

/** The address of a link or a database, without passwords and signatures. */
export function withoutKeys(source: string): string {
  const kind = remoteKind(source)!
  const url = urlOf(source)
  const kept = url.search
    .slice(1)
    .split('&')
    .filter((pair) => pair !== '' && !isSecret(pair, kind))
  // Records drop everything before an "@", but a resumed run needs the name of the user.
  if (kind === 'postgres' && url.username !== '' && !url.searchParams.has('user')) kept.push(`user=${url.username}`)
  return `${url.protocol}//${url.host}${url.pathname}${kept.length > 0 ? '?' : ''}${kept.join('&')}`
}

/** Lets an error name objects instead of their local files. @param bucket - The folder that stands for the bucket, and has its name */
export function withAddresses(error: unknown, bucket: string | undefined): unknown {
  if (bucket === undefined || !(error instanceof DataError)) return error
  return new DataError(error.message.replaceAll(bucket, `s3://${basename(bucket)}`), error.details, error.cause)
}

/** A short name that is safe for a local file, such as `churn.parquet`. For a pattern, it is the last name without wildcards. */
export function remoteName(source: string): string {
  if (source === '-') return 'stdin'
  const [plain, ...rest] = shownAddress(source).split(remoteKind(source) === 's3' ? wildcard : '*')
  const names = plain.replace(/^[^/]*\/\/|#.*/g, '').split('/')
  const name = (rest.length > 0 ? names.slice(0, -1) : names).findLast((each) => each !== '') ?? ''
  return name.replaceAll(/%[\da-f]{2}|[^\p{L}\p{N}_.-]|^\./giu, '_').slice(-100) || 'table'
}
