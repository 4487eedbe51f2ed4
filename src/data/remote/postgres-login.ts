/** Finds the password for PostgreSQL, and limits the kinds of login. */
import { readFileSync, statSync } from 'node:fs'
import type { Client, Connection } from 'pg'
import { ConfigError } from '../../base/errors.ts'
import { loadPostgres } from '../../base/memory/optional-packages.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { settingFault, type Settings } from './postgres-settings.ts'

/** A password file calls the usual folders of the socket `localhost`. */
const usualSockets = ['/tmp', '/run/postgresql', '/var/run/postgresql']

/** The given password, or that of the first fitting line in the password file. @throws if there is none */
export async function passwordFor({ host, port, database, user }: Client, { password, passfile }: Settings): Promise<string> {
  if (password !== undefined) return password
  const { pgpass } = await loadPostgres()
  const path = passfile ?? pgpass.getFileName()
  const file = statSync(path, { throwIfNoEntry: false })
  if (file?.isFile() && process.platform !== 'win32' && file.mode & 0o077)
    throw new ConfigError(shownText(`postgres: other users have access to the password file (run chmod 600 ${path})`))
  const hosts = usualSockets.includes(host) ? [host, 'localhost'] : [host]
  for (const line of file?.isFile() ? readFileSync(path, 'utf8').split(/\r?\n/) : []) {
    const entry = pgpass.parseLine(line)
    if (entry && hosts.some((each) => pgpass.match({ host: each, port, database, user }, entry))) return entry.password
  }
  throw new Error('the server asks for a password')
}

const methods = ['password', 'md5', 'scram-sha-256', 'none', 'gss', 'sspi', 'oauth']

/** `require_auth` lists the allowed methods, or the forbidden ones with `!` in front. */
function allowedMethods(list: string | undefined): readonly string[] {
  const listed = list?.split(',') ?? methods
  if (listed.every((each) => methods.includes(each))) return listed
  if (listed.every((each) => each.startsWith('!') && methods.includes(each.slice(1))))
    return methods.filter((each) => !listed.includes(`!${each}`))
  throw settingFault('require_auth', `some of ${methods.join(', ')}`, list!)
}

/** Refuses a login that `require_auth` or `channel_binding` forbids, before the password is used. The client library would accept it. */
export function limitLogin(connection: Connection, settings: Settings): void {
  const allowed = allowedMethods(settings.require_auth)
  let hasLoggedIn = false
  function refuse(reason: string): void {
    connection.stream.destroy()
    connection.emit('error', new Error(reason))
  }
  function check(method: string, isBound = false): void {
    if (!allowed.includes(method)) refuse(`the server uses the login method ${method}, which require_auth forbids`)
    else if (settings.channel_binding === 'require' && !isBound) refuse('the server offers no channel binding')
  }
  connection.on('authenticationSASL', ({ mechanisms }: { mechanisms: string[] }) =>
    check('scram-sha-256', 'encrypted' in connection.stream && mechanisms.includes('SCRAM-SHA-256-PLUS')),
  )
  connection.on('authenticationCleartextPassword', () => check('password'))
  connection.on('authenticationMD5Password', () => check('md5'))
  // SCRAM counts only after its final message, in which the library checks the server's proof.
  for (const last of ['authenticationSASLFinal', 'authenticationCleartextPassword', 'authenticationMD5Password'])
    connection.on(last, () => {
      hasLoggedIn = true
    })
  connection.on('authenticationOk', () => hasLoggedIn || check('none'))
}
