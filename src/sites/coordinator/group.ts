import { ConfigError, ProtocolError } from '../../base/errors.ts'
import { kinds, oneOf, requireOptions } from '../../base/option-checks.ts'
import { joinWords } from '../../base/text/format.ts'
import { mainScore } from '../../estimators/trust/held-out-scores.ts'
import type { GroupOptions, GroupTable, Group as PublicGroup, TableOptions } from '../group-types.ts'
import { requireName } from '../link/identity.ts'
import type { Description } from '../shared/selection.ts'
import { agreeOn } from './agree.ts'
import { deliverModel } from './deliver.ts'
import { askSites, type Patience, siteNames } from './gather.ts'
import { findGroup } from './group-folder.ts'
import { Hub } from './hub.ts'
import { scoreModel, scorePerplexity } from './score-model.ts'
import { SiteTable } from './site-table.ts'
import { doubtWarnings, warningsAtSites } from './site-warnings.ts'
import { tallyWords } from './tally-words.ts'
import { generates } from '../../nn/inference/generation/generates.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { warn } from '../../base/warn.ts'

const tableOptions = {
  target: kinds.text,
  task: oneOf('classes', 'values'),
  ignore: kinds.array,
  test: kinds.notNegative,
  epsilon: kinds.positive,
}

/** @throws {ConfigError} unless sites can hold out this fraction of their rows */
export function tenthsOf(test: number): number {
  const heldOut = Math.round(10 * test)
  if (Math.abs(heldOut - 10 * test) > 1e-9 || heldOut > 9)
    throw new ConfigError(`sites: invalid test — expected 0, 0.1, … or 0.9, got ${test} (sites hold out whole tenths of their rows)`)
  return heldOut
}

/** The coordinator of a group. Its broker runs until it is closed. */
export class Group implements PublicGroup {
  readonly hub: Hub
  readonly patience: Patience
  #closed: Promise<void> | undefined

  static async open(name: string, options: GroupOptions = {}): Promise<Group> {
    requireOptions('openGroup', options, { home: kinds.text, timeoutMs: kinds.positive, onNote: true, signal: kinds.signal })
    const { home, timeoutMs = 600_000, signal, onNote = warn } = options
    return new Group(await Hub.open(findGroup(name, home), onNote), { signal, timeoutMs, onNote })
  }

  private constructor(hub: Hub, patience: Patience) {
    this.hub = hub
    this.patience = patience
  }

  get sites(): readonly string[] {
    return siteNames(this.hub)
  }

  async table(name: string, options: TableOptions = {}): Promise<GroupTable> {
    const table = await this.siteTable(name, options)
    const score: GroupTable['score'] = async (model, { signal } = {}) =>
      model instanceof TrainedModel && generates(model)
        ? (await scorePerplexity(table, model, signal)).value
        : mainScore((await scoreModel(table, model, false, signal)).scores)
    const check: GroupTable['check'] = async ({ signal } = {}) => [...(await warningsAtSites(table, signal)), ...doubtWarnings(table)]
    const send: GroupTable['send'] = (model, modelName) => deliverModel(table, model, modelName)
    return Object.assign(table.dataset(), { score, check, send })
  }

  /** @param only - The columns to use besides the target (default: all that are not ignored) */
  async siteTable(name: string, options: TableOptions, only?: readonly string[]): Promise<SiteTable> {
    requireOptions('group.table', options, tableOptions)
    const { target, epsilon, test = target === undefined ? 0 : 0.2 } = options
    const heldOut = tenthsOf(test)
    const { sites } = this
    if (sites.length < 2)
      throw new ConfigError(`group: it has ${joinWords(sites) || 'no site'} — expected at least two sites (add one with tutti group admit)`)
    const table = requireName('group.table', name)
    const ignore = options.ignore?.map(String)
    const request = { task: 'describe' as const, table, target, ignore, only: only?.slice(), isPrivate: epsilon !== undefined }
    const { results } = await askSites(this.hub, request, this.patience)
    if (results.some(({ description }) => !description)) throw new ProtocolError('sites: a site has not described its table')
    const described = new Map(sites.map((site, rank): [string, Description] => [site, results[rank]!.description!]))
    const agreed = agreeOn(described, { ...options, ignore }, only)
    // These lines may explain why a site refuses the next request.
    for (const doubt of agreed.doubts) this.patience.onNote(doubt)
    const leastCount = Math.max(...[...described.values()].map((each) => each.leastCount))
    const proposed = { table, columns: agreed.columns, target: agreed.target, heldOut, leastCount, epsilon }
    const { selection, doubts: leftOut } = await tallyWords(this.hub, this.patience, proposed, agreed.declared)
    for (const doubt of leftOut) this.patience.onNote(doubt)
    const doubts = [...agreed.doubts, ...leftOut]
    return Object.assign(await SiteTable.open(this.hub, this.patience, selection, agreed.ranges), { doubts, chats: agreed.chats })
  }

  close(): Promise<void> {
    this.#closed ??= this.hub[Symbol.asyncDispose]()
    return this.#closed
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
