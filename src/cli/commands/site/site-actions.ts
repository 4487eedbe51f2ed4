import { existsSync, readFileSync, statSync } from 'node:fs'
import { ConfigError } from '../../../base/errors.ts'
import { isAddress, shownAddress } from '../../../base/text/address.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { counted, formatNumber } from '../../../base/text/format.ts'
import { withoutLogin } from '../../../fabric/broker/broker-url.ts'
import { answer, questionsIn, type State, shortId } from '../../../sites/site/approvals.ts'
import { awaitAdmission, setUpSite } from '../../../sites/site/join-group.ts'
import { spentEpsilon } from '../../../sites/site/ledger.ts'
import { OwnTable } from '../../../sites/site/own-table.ts'
import { receivedModels } from '../../../sites/site/received-models.ts'
import { readRules, rulesPath } from '../../../sites/site/rules.ts'
import { serveSite } from '../../../sites/site/serve-site.ts'
import { findSite, readSite } from '../../../sites/site/site-folder.ts'
import { countExactRequests, logLines, logPath } from '../../../sites/site/site-log.ts'
import { convertedCsv } from '../../../sites/site/table-csv.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { formatFacts } from '../../terminal/table.ts'

interface Flags {
  readonly group?: string
  readonly trust?: string
  readonly refuse?: boolean
}

export async function join(
  given: string,
  flags: { name: string; table: (readonly [string, string])[]; query?: string },
  context: CommandContext,
): Promise<void> {
  const { output } = context
  const note = (text: string): void => output.note(text)
  const isFile = existsSync(given) && statSync(given).isFile()
  if (!isFile && given.length < 100 && !given.startsWith('tutti-'))
    throw new ConfigError(shownText(`site join: there is no file ${given} — expected an invitation, or a file that contains it`))
  const invitation = isFile ? readFileSync(given, 'utf8') : given
  const dir = await setUpSite(invitation, { name: flags.name, tables: Object.fromEntries(flags.table), query: flags.query, note })
  using stop = context.interrupts().listen()
  if (readSite(dir).invitation !== undefined) {
    note(`waiting for the coordinator to run: tutti group admit ${flags.name}`)
    await awaitAdmission(dir, stop.signal, note)
  }
  output.print(`${flags.name} has joined ${readSite(dir).contact.group}.`)
  output.print('If the group has trained without you before, its old and new models together reveal your counts and means.')
  output.print('When all sites have joined, ask the coordinator for the fingerprint, and compare it with the other owners. Then run:')
  output.print('  tutti site run --trust FINGERPRINT')
}

export async function run({ group, trust }: Flags, context: CommandContext): Promise<void> {
  using stop = context.interrupts().listen()
  // A site of `tutti group demo` ends with its parent.
  const orphaned = new AbortController()
  const end = (): void => orphaned.abort()
  process.once('disconnect', end)
  try {
    const signal = AbortSignal.any([stop.signal, orphaned.signal])
    await serveSite(findSite(group), { trust, signal, note: (text) => context.output.note(text) })
  } finally {
    process.off('disconnect', end)
  }
}

const questionLines = (dir: string, state: State): string[] => questionsIn(dir, state).map((each) => `${shortId(each)}  ${each.text}`)

export function approve(id: string | undefined, { group, refuse = false }: Flags, { output }: CommandContext): void {
  const dir = findSite(group)
  if (id !== undefined) return output.print(`${refuse ? 'refused' : 'approved'}: ${answer(dir, id, !refuse).text}`)
  if (refuse) throw new ConfigError('site approve: --refuse needs the id of a request (tutti site approve lists them)')
  const lines = questionLines(dir, 'open')
  output.print(
    lines.length === 0
      ? 'No request is waiting.'
      : `${lines.join('\n')}\n\nTo allow one: tutti site approve ID. To refuse it, add --refuse.`,
  )
}

export async function log({ group }: Flags, { output }: CommandContext): Promise<void> {
  const dir = findSite(group)
  for await (const line of logLines(dir)) output.print(shownText(line))
  output.note(`${logPath(dir)} has one line for each message, with the content of those that are not masked`)
}

/** @throws if a table cannot be read, after it has printed the rest */
export async function show({ group }: Flags, { output }: CommandContext): Promise<void> {
  const dir = findSite(group)
  const [{ name, contact, trusted }, rules] = [readSite(dir), readRules(dir)]
  const [spent, address] = [spentEpsilon(dir, rules), withoutLogin(contact.url)]
  const budget = rules.epsilon === null ? 'requests without noise are allowed' : `the budget is ${rules.epsilon}`
  const [approved, withdrawn] = [questionLines(dir, 'approved'), questionLines(dir, 'withdrawn')]
  const { trainings: jobsWithoutNoise, others } = await countExactRequests(dir)
  const tables = Object.entries(rules.tables).map(
    ([table, own]) => [table, { ...own, file: isAddress(own.file) ? shownAddress(own.file) : own.file }] as const,
  )
  const site = { name, group: contact.group, address, trusted, rules: { ...rules, tables: Object.fromEntries(tables) } }
  output.result({ ...site, approved, withdrawn, spentEpsilon: spent, jobsWithoutNoise, dir }, () =>
    formatFacts([
      ['site', `${name}, in the group ${contact.group} at ${address}`],
      ['trusts', trusted ?? 'no fingerprint yet'],
      ...tables.map(
        ([table, { file, columns, person }]) =>
          ['table', `${table} from ${file}: ${columns.join(', ')}${person ? `; persons by ${person}` : ''}`] as const,
      ),
      ['at least', `${rules.leastSites} sites, ${rules.leastRows} rows, and ${rules.leastCount} rows of a category`],
      ['systems', [rules.systems].flat().join(', ')],
      ['models', rules.models.join(', ') || 'no pretrained ones'],
      ['limits', `${counted(rules.cores, 'core')}, and ${rules.memory ?? 'the free memory'}`],
      ['approval', rules.approve ? 'needed for each new kind of job' : 'not needed'],
      ...approved.map((text) => ['approved', text] as const),
      ...withdrawn.map((text) => ['withdrawn', text] as const),
      ...questionLines(dir, 'refused').map((text) => ['refused', text] as const),
      ['shares', rules.share ? 'its own scores, and which of its columns differ' : 'no scores of its own'],
      [
        'no noise',
        `${counted(jobsWithoutNoise, 'job')} trained without noise, and ${counted(others, 'other request')}; no epsilon covers them`,
      ],
      ['privacy', `epsilon ${formatNumber(spent)} is spent at delta ${rules.delta}; ${budget}`],
      ['rules', rulesPath(dir)],
    ]),
  )
  for (const table of Object.values(rules.tables)) for (const text of (await OwnTable.open(table)).warnings) output.note(text)
}

export function models({ group }: Flags, { output }: CommandContext): void {
  const received = receivedModels(findSite(group)).map(({ hash: _, ...model }) => model)
  const texts = received.map(({ name, time, dir, report }) =>
    [`${shownText(name)}, received on ${time.slice(0, 10)}`, `  folder  ${dir}`, ...(report ? [`  report  ${report}`] : [])].join('\n'),
  )
  output.result({ models: received }, () =>
    texts.length === 0
      ? 'The site has received no model yet.'
      : `${texts.join('\n')}\n\nTo use one: tutti predict FOLDER FILE\nIf your rules have rename, words or scale, first run: tutti site convert TABLE FILE`,
  )
}

export async function convert(table: string, file: string | undefined, { group }: Flags, { output }: CommandContext): Promise<void> {
  const { tables } = readRules(findSite(group))
  if (!Object.hasOwn(tables, table))
    throw new ConfigError(`site convert: unknown table '${table}' — expected one of ${Object.keys(tables).join(', ')}`)
  output.print((await convertedCsv(tables[table]!, file, (text) => output.note(text))).slice(0, -1))
}
