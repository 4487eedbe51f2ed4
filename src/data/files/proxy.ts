/**
 * Connections that respect the user's proxy. undici's `EnvHttpProxyAgent` throws for an address without a scheme, such as `proxy:8080`,
 * which curl accepts. It also cannot tell a site which proxy its own socket needs.
 */
import type { Dispatcher } from 'undici'
import { warn } from '../../base/warn.ts'

const variable = (name: string): string => (process.env[name.toLowerCase()] || process.env[name] || '').trim()

/** The open connections, for each setting of the proxy variables. */
const agents = new Map<string, Dispatcher>()

/** Follows `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY`. It does not affect the other requests of the process. */
export async function proxyAgent(timeoutMs: number): Promise<Dispatcher> {
  const undici = await import('undici')
  const connect = { timeout: Math.min(timeoutMs, 10_000) }
  // With HTTP/2, parallel downloads would share one connection, and break together.
  const allowH2 = false
  // An abort does not end the wait for a tunnel, so a silent proxy would keep the process alive.
  const clientFactory = (proxy: URL, own: object): Dispatcher => new undici.Pool(proxy, { ...own, headersTimeout: timeoutMs })
  const factory = (origin: string | URL): Dispatcher => {
    const uri = proxyFor(new URL(origin))
    return uri === undefined ? new undici.Pool(origin, { connect, allowH2 }) : new undici.ProxyAgent({ uri, clientFactory, allowH2 })
  }
  const setting = [timeoutMs, ...['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY'].map(variable)].join(' ')
  return agents.getOrInsertComputed(setting, () => new undici.Agent({ factory }))
}

/** The address of the proxy for a URL, or undefined for a direct connection. */
export function proxyFor(url: URL): string | undefined {
  const name = proxyVariable(url)
  if (name === undefined) return undefined
  const address = variable(name).includes('://') ? variable(name) : `http://${variable(name)}`
  if (/^https?:/i.test(address) && URL.canParse(address)) return address
  // The value is not shown, because it may contain a password.
  warn(`download: ${name} is not used, because it is not an http or https address`)
  return undefined
}

/** The name of the variable that sets a proxy for a URL, if there is one. */
export function proxyVariable({ protocol, hostname, port }: URL): string | undefined {
  const [name, usualPort] = protocol === 'https:' ? ['HTTPS_PROXY', 443] : ['HTTP_PROXY', 80]
  const forms = [hostname, `${hostname}:${port || usualPort}`, hostname.replaceAll(/[[\]]/g, '')]
  const covers = (entry: string): boolean => entry === '*' || forms.some((form) => `.${form}`.endsWith(entry.replace(/^\*?\.?/, '.')))
  const exceptions = variable('NO_PROXY').toLowerCase()
  return variable(name) && !exceptions.split(/[\s,]+/).some(covers) ? name : undefined
}
