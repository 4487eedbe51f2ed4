/** The URL of a message broker: its check, its default, and its form without the password. */
import { withoutSecrets } from '../../base/text/address.ts'
import { ConfigError } from '../../base/errors.ts'

/** Whether a text is meant as the URL of a broker. */
export const isBrokerUrl = (text: string): boolean => /^amqps?:/i.test(text)

/** The URL without its user, password and query, for errors and records. @throws {ConfigError} CONFIG if it is not an AMQP URL */
export function brokerAddress(url: string): string {
  const parts = URL.canParse(url) ? new URL(url) : undefined
  // An unescaped "/", "?" or "#" in a password moves the rest of it, and the "@", behind the host.
  if (parts && isBrokerUrl(parts.protocol) && parts.host !== '' && !`${parts.pathname}${parts.search}${parts.hash}`.includes('@'))
    return `${parts.protocol}//${parts.host}${parts.pathname}`
  throw new ConfigError('amqp: invalid URL — expected amqp://USER:PASSWORD@HOST:PORT/VHOST (percent-encode special characters)')
}

/** Removes the user and the password from any address in a text, such as an argument of a command. */
export function withoutLogin(text: string): string {
  const plain = text.replace(/(amqps?:\/*).*@/is, '$1')
  return plain.includes('://') ? withoutSecrets(plain) : plain
}

/** The options of a system as they may be saved. */
export function withoutLogins(options: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [name, typeof value === 'string' ? withoutLogin(value) : value]))
}

/** The environment variable with the URL of the default broker. */
export const brokerVariable = 'TUTTI_AMQP_URL'

/**
 * The URL that an option means: `none`, a URL, or `$TUTTI_AMQP_URL` for the value of that variable. A URL without a login gets that of the
 * variable if both have the same address, so a run can resume although its saved options have no password.
 * @throws {ConfigError} CONFIG if it is not an AMQP URL
 */
export function chosenBroker(given: string): string {
  const fallback = process.env[brokerVariable] || 'none'
  const url = given === `$${brokerVariable}` || given === withoutLogin(fallback) ? fallback : given
  if (url !== 'none') brokerAddress(url)
  return url
}
