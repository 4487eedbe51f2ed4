/** Sets up a site, and asks the coordinator to admit it. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { AbortError, ConfigError } from '../../base/errors.ts'
import { requireLocalPath } from '../../base/files/local-path.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { joinWords } from '../../base/text/format.ts'
import { upTo } from '../../base/up-to.ts'
import { requireQuery } from '../../data/remote/local-copy.ts'
import { remoteKind } from '../../data/remote/remote-source.ts'
import { KeyPair } from '../../engine/privacy/ciphers.ts'
import { asText, digestOf, type Member, newToken, parseInvitation, requireName } from '../link/identity.ts'
import { makePrivateFolder, writeSecrets } from '../link/private-files.ts'
import { Line } from './line.ts'
import { usualSplit } from './split-rule.ts'
import { columnAt, readTable, type TableSource, usualReading } from './read-table.ts'
import { completeRules, type GivenRules, readRules, rulesPath, writeRules } from './rules.ts'
import { aborted } from './serve-site.ts'
import { hasSite, readSite, siteFolder, writeSite } from './site-folder.ts'
import { usualColumns, usualPerson } from './usual-columns.ts'

export interface JoinOptions {
  readonly name: string
  /** The file or the address of each table. */
  readonly tables: Readonly<Record<string, string>>
  /** The SQL for a table in a database. */
  readonly query?: string | undefined
  readonly home?: string | undefined
  note(text: string): void
}

/** Writes the folder of a site. An existing site keeps its key and its rules, and only gets the given tables. @returns the folder */
export async function setUpSite(invitation: string, { name, tables, query, home, note }: JoinOptions): Promise<string> {
  const files = Object.values(tables)
  if (files.includes('-')) throw new ConfigError('--table: a site cannot read standard input — expected a file or an address')
  for (const file of files) if (!remoteKind(file)) requireLocalPath('--table', file)
  requireQuery(files, query, '--query')
  const { secret, ...contact } = parseInvitation(invitation)
  const dir = siteFolder(contact.group, home)
  requireName('--name', name)
  const known = hasSite(dir) ? readSite(dir) : undefined
  if (known && known.contact.coordinator !== contact.coordinator)
    throw new ConfigError(`site join: ${dir} belongs to another group with the same name (move that folder, or set TUTTI_HOME)`)
  const hasJoined = known?.usedInvitation === digestOf(secret)
  if (hasJoined && known.name !== name) throw joinedAs(known.name)
  const before = existsSync(rulesPath(dir)) ? readRules(dir) : completeRules({ tables: {} })
  const rules: GivenRules = before
  for (const [table, file] of Object.entries(tables)) {
    const old = rules.tables[requireName('--table', table)]
    const source = { file: remoteKind(file) ? file : resolve(file), query: remoteKind(file) === 'postgres' ? query : undefined }
    rules.tables[table] = { ...(old ?? (await usualRules(table, source, before.leastRows, note))), ...source }
  }
  makePrivateFolder(dir)
  if (!known) writeSecrets(dir, new KeyPair(), { login: newToken() })
  writeRules(dir, rules)
  note(`the site offers ${joinWords(Object.keys(rules.tables))}; to change its tables and columns, edit ${rulesPath(dir)}`)
  if (!hasJoined) writeSite(dir, { ...known, name, contact, invitation: secret })
  return dir
}

const joinedAs = (name: string): ConfigError =>
  new ConfigError(`site join: this site is a member already, with the name ${name} (run tutti site run)`)

/** The first rules of a table. */
async function usualRules(table: string, source: TableSource, leastRows: number, note: JoinOptions['note']) {
  const file = await readTable({ ...source, read: usualReading })
  const columns = usualColumns(file, note)
  note(shownText(`${table} has ${file.rows} rows, and offers the columns ${columns.join(', ')}`))
  const person = usualPerson(file, [upTo(file.rows)], leastRows, note)
  const all = person.person === undefined ? file.columns.map((_, at) => columnAt(file, at)) : []
  return { columns, read: usualReading, ...person, ...usualSplit(all, note) }
}

/** Waits until the coordinator has admitted the site. @throws if the invitation is refused */
export async function awaitAdmission(dir: string, signal: AbortSignal, note: (text: string) => void): Promise<void> {
  let [lastProblem, admit] = ['', (_: readonly Member[]): void => {}]
  const admitted = new Promise<readonly Member[]>((resolve) => (admit = resolve))
  await using line = new Line(dir, {
    onMessage(message) {
      if (message.type === 'refused') throw new ConfigError(`site join: the coordinator refuses, because ${shownText(message.reason)}`)
      if (message.type === 'welcome') admit(message.members)
    },
    onReset() {},
    onProblem(error) {
      // The broker runs only while the coordinator uses it.
      if (error.details['stage'] !== 'address') throw error
      if (error.message !== lastProblem) note(`${error.message}; the site keeps trying`)
      lastProblem = error.message
    },
  })
  const members = await Promise.race([admitted, line.ended, aborted(signal)])
  if (!members) throw new AbortError('site join: interrupted (repeat the command to continue)')
  const { invitation = '', ...site } = readSite(dir)
  const name = members.find(({ key }) => key === asText(line.keys.publicKey))?.name ?? site.name
  writeSite(dir, { ...site, name, usedInvitation: digestOf(invitation) })
  if (name !== site.name) throw joinedAs(name)
}
