/** The names of tables that are not local files: `-` for standard input, and addresses. */
import { resolve } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { shownAddress, withoutSecrets } from '../../base/text/address.ts'
import { faultText } from '../../base/text/fault-text.ts'

/** SQLAlchemy adds the name of its driver to the scheme. */
const patterns = { stdin: /^-$/, http: /^https?:\/\//i, s3: /^s3a?:\/\//i, postgres: /^postgres(ql)?(\+\w+)?:\/\//i }

export type RemoteKind = keyof typeof patterns

/** Undefined for a local path, and for an address that tutti cannot read. */
export function remoteKind(source: string): RemoteKind | undefined {
  return (Object.keys(patterns) as RemoteKind[]).find((kind) => patterns[kind].test(source))
}

/** @throws {ConfigError} if the address is malformed */
export function urlOf(address: string): URL {
  const url = URL.canParse(address) ? new URL(address) : undefined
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

/** The form of a source that may be saved: an absolute path, or an address without passwords and signatures. */
export function portableSource(source: string): string {
  const kind = remoteKind(source)
  if (kind === undefined) return resolve(source)
  if (kind === 'stdin' || kind === 's3') return source
  const url = urlOf(source)
  const kept = url.search
    .slice(1)
    .split('&')
    .filter((pair) => pair !== '' && !isSecret(pair, kind))
  // Records drop everything before an "@", but a resumed run needs the name of the user.
  if (kind === 'postgres' && url.username !== '') kept.push(`user=${url.username}`)
  return `${url.protocol}//${url.host}${url.pathname}${kept.length > 0 ? '?' : ''}${kept.join('&')}`
}

/** A short name that is safe for a local file, such as `churn.parquet`. For a pattern, it is the last name without wildcards. */
export function remoteName(source: string): string {
  if (source === '-') return 'stdin'
  const names = shownAddress(source)
    .replace(/^[^/]*\/\/|[*#].*/g, '')
    .split('/')
  const name = (source.includes('*') ? names.slice(0, -1) : names).findLast((each) => each !== '') ?? ''
  return name.replaceAll(/%[\da-f]{2}|[^\p{L}\p{N}_.-]|^\./giu, '_').slice(-100) || 'table'
}
