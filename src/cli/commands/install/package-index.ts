/** Finds a wheel in a Python package index. @see PEP 503 */
import { unescape as decode } from 'node:querystring'
import { text } from 'node:stream/consumers'
import { throwIfAborted } from '../../../base/abort.ts'
import { ConfigError, DataError, messageOf } from '../../../base/errors.ts'
import { shownAddress } from '../../../base/text/address.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { certificateFix, isCertificateFault, request, statusText, TransferFault } from '../../../data/files/request.ts'

/** @throws {ConfigError} if the flag or the variable has no web address */
export function indexUrl(flag: string | undefined): URL {
  const given = flag ?? (process.env['PIP_INDEX_URL'] || 'https://pypi.org/simple')
  const url = URL.parse(given.replace(/\/*$/, '/'))
  if (url?.protocol === 'https:' || url?.protocol === 'http:') return url
  const what = `install: ${flag === undefined ? 'PIP_INDEX_URL' : '--index-url'} names no package index`
  throw new ConfigError(faultText(what, 'an https:// address', `'${shownAddress(given)}'`, 'correct it, or name a folder with --from'))
}

/** The login in the address of an index goes only to that server. */
export function loginFor(url: URL, { origin, username, password }: URL): Record<string, string> {
  if (url.origin !== origin || username + password === '') return {}
  return { authorization: `Basic ${Buffer.from(`${decode(username)}:${decode(password)}`).toString('base64')}` }
}

export function fetchFault(wheel: string, url: URL, reason: string): DataError {
  const fix = isCertificateFault(reason) ? certificateFix : 'try again, name another index with --index-url, or use --from'
  return new DataError(faultText(`install: ${wheel} could not be fetched`, `it from ${shownAddress(url.href)}`, reason, fix))
}

/** @throws {DataError} if the index does not answer, or lacks the wheel */
export async function findWheel(wheel: string, index: URL, signal: AbortSignal): Promise<URL> {
  const project = wheel.split('-')[0]!.replaceAll('_', '-')
  const page = new URL(`${project}/`, index)
  const html = await readPage(page, loginFor(page, index), signal).catch((error: unknown) => {
    throwIfAborted(signal)
    throw fetchFault(wheel, page, messageOf(error))
  })
  const links = Array.from(html.matchAll(/href=["']([^"']+)/gi), ([, link]) => URL.parse(link!.replaceAll('&amp;', '&'), page.href))
  const found = links.find((link) => link?.pathname.endsWith(`/${wheel}`))
  if (!found) throw fetchFault(wheel, page, 'a list without this version')
  found.hash = ''
  return found
}

async function readPage(page: URL, login: Record<string, string>, signal: AbortSignal): Promise<string> {
  const { status, body } = await request(page, { headers: { accept: 'text/html', ...login }, signal })
  if (status === 200) return text(body)
  body.destroy()
  throw new TransferFault(statusText(status))
}
