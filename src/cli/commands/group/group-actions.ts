import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ConfigError } from '../../../base/errors.ts'
import { withoutLogin } from '../../../fabric/broker/broker-url.ts'
import { admitSites } from '../../../sites/coordinator/admit.ts'
import { deliver } from '../../../sites/coordinator/deliver.ts'
import { describeGroup } from '../../../sites/coordinator/describe-group.ts'
import { Group } from '../../../sites/coordinator/group.ts'
import * as folder from '../../../sites/coordinator/group-folder.ts'
import { type PlanOptions, planOf, proposePlan } from '../../../sites/coordinator/propose.ts'
import { startDemo } from '../../../sites/demo.ts'
import { nameOfData, readerOptions } from '../../../workflows/read/load-data.ts'
import { type RunSettings, settingsOf } from '../../options/run-options.ts'
import type { CommandContext } from '../../terminal/context.ts'
import type { Output } from '../../terminal/output.ts'
import { formatFacts } from '../../terminal/table.ts'
import { type FitFlags, shared } from '../fit/fit-flags.ts'
import { fitAtSites } from '../fit/fit-group.ts'
import { descriptionText } from './description-text.ts'

interface Flags extends folder.CreateOptions {
  readonly group?: string
  readonly sites: number
}

export async function create(name: string, { sites, ...options }: Flags, { output }: CommandContext): Promise<void> {
  printInvitations(await folder.createGroup(name, options), sites, output)
}

export function invite({ group, sites }: Flags, { output }: CommandContext): void {
  printInvitations(folder.findGroup(group), sites, output)
}

function printInvitations(dir: string, count: number, output: Output): void {
  const invitations = folder.invite(dir, count)
  output.result({ invitations, dir }, () =>
    [
      `Send each owner a separate invitation, and keep it secret. It can be used once, within ${folder.invitationDays} days.`,
      ...invitations,
      'The owner runs:  tutti site join INVITATION --name NAME --table TABLE=FILE\nYou then run:    tutti group admit NAME',
    ].join('\n\n'),
  )
}

export async function admit(names: readonly string[], { group }: Flags, context: CommandContext): Promise<void> {
  using stop = context.interrupts().listen()
  printGroup(await admitSites(folder.findGroup(group), names, stop.signal, (text) => context.output.note(text)), context.output)
}

export function remove(name: string, { group }: Flags, { output }: CommandContext): void {
  printGroup(folder.removeSite(folder.findGroup(group), name), output)
  output.note(
    `warning: the difference of a model with ${name} and one without it reveals the sums of ${name}, so the other sites will ask their owners`,
  )
}

export function show({ group }: Flags, { output }: CommandContext): void {
  printGroup(folder.readGroup(folder.findGroup(group)), output)
}

function printGroup(state: folder.GroupState, output: Output): void {
  const [group, address] = [state.contact.group, withoutLogin(state.contact.url)]
  const [sites, fingerprint] = [state.members.map(({ name }) => name), folder.groupFingerprint(state)]
  const invitations = folder.openInvitations(state).length
  const facts = formatFacts([
    ['group', `${group} at ${address}`],
    ['sites', sites.join(', ') || 'none'],
    ['invitations', `${invitations} open`],
    ['fingerprint', fingerprint],
  ])
  const advice = 'The fingerprint changes with the sites. Owners compare it with each other, and pass it to tutti site run --trust.'
  output.result({ group, address, sites, invitations, fingerprint }, () => `${facts}\n\n${advice}`)
}

interface DescribeFlags extends Pick<Flags, 'group'> {
  readonly target?: string
  readonly ignore?: string[][]
  readonly timeoutMs: number
}

function open({ group, timeoutMs }: DescribeFlags, { output }: CommandContext, signal: AbortSignal): Promise<Group> {
  return Group.open(basename(folder.findGroup(group)), { timeoutMs, signal, onNote: (text) => output.note(text) })
}

export async function describe(table: string | undefined, flags: DescribeFlags, context: CommandContext): Promise<void> {
  const { target, ignore } = flags
  if (table === undefined && (target ?? ignore) !== undefined)
    throw new ConfigError(`${ignore ? '--ignore' : '--target'}: it needs a table (run tutti group describe TABLE)`)
  using stop = context.interrupts().listen()
  await using group = await open(flags, context, stop.signal)
  const described = await describeGroup(group, table, { target, ignore: ignore?.flat() })
  context.output.result(described, () => descriptionText(described))
}

interface PlanFlags extends DescribeFlags, Pick<PlanOptions, 'until' | 'test' | 'epsilon'> {
  readonly estimator: string[][]
}

export async function propose(table: string, flags: PlanFlags, context: CommandContext): Promise<void> {
  const plan = planOf(table, { ...flags, estimators: flags.estimator.flat(), ignore: flags.ignore?.flat() })
  using stop = context.interrupts().listen()
  await using group = await open(flags, context, stop.signal)
  const sites = await proposePlan(group, plan)
  const isApproved = sites.every(({ state }) => state === 'approved')
  const facts = formatFacts(
    sites.map(({ name, state, id }) => [name, state === 'waiting' ? `waiting for: tutti site approve ${id}` : state]),
  )
  const advice = isApproved ? `All owners allow these jobs until ${plan.until}.` : 'Repeat this command later to see the answers.'
  context.output.result({ sites, isApproved, until: plan.until }, () => `${facts}\n\n${advice}`)
}

export async function send(dir: string, flags: DescribeFlags, context: CommandContext): Promise<void> {
  using stop = context.interrupts().listen()
  await using group = await open(flags, context, stop.signal)
  await deliver(group, dir)
  context.output.print('The owners have received the model (tutti site models lists it).')
}

export async function demo({ by, ...flags }: FitFlags & { readonly by: string }, context: CommandContext): Promise<void> {
  const { target, epsilon, data: file } = flags as FitFlags & { readonly target?: string }
  const read = readerOptions(settingsOf(flags, shared) as RunSettings)
  if (read.zones === 'local') throw new ConfigError('group demo: --zones local is not supported (remove the offsets from the file)')
  const note = (text: string): void => context.output.note(text)
  const options = { file, name: nameOfData(file), by, read, target, isPrivate: epsilon !== undefined, program: programPath, note }
  await fitAtSites(flags, context, (signal) => startDemo({ ...options, signal }))
}

const programPath = fileURLToPath(new URL('../../main.js', import.meta.url))
