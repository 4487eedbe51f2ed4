import { ConfigError, ProtocolError } from '../../base/errors.ts'
import { kinds, oneOf, requireOptions } from '../../base/option-checks.ts'
import { joinWords } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { mainScore } from '../../estimators/trust/held-out-scores.ts'
import { requireName } from '../link/identity.ts'
import type { Description } from '../work/request.ts'
import { agreeOn, doubtsAbout, type TableOptions } from './agree.ts'
import { askSites, type Patience, siteNames } from './gather.ts'
import { findGroup } from './group-folder.ts'
import { Hub } from './hub.ts'
import { type ScoredModel, scoreModel } from './score-model.ts'
import { SiteTable } from './site-table.ts'

/** The options of `openGroup`. */
export interface GroupOptions {
  /** The folder of this user's groups (default: `TUTTI_HOME`, or `~/.tutti`). */
  readonly home?: string | undefined
  /** The longest wait for a site that is not connected, in ms (default: 600000). */
  readonly timeoutMs?: number | undefined
  /** Receives a line for each wait, each refused message and each doubt about a column (default: a warning). */
  readonly onNote?: ((text: string) => void) | undefined
  /** Ends all waits for the sites. */
  readonly signal?: AbortSignal | undefined
}

/** The training rows of all sites. Pass it to an estimator, a pipeline or `train`. Reading its values throws. */
export interface GroupTable extends Dataset {
  /** The accuracy or R² of a fitted model on the rows that the sites hold out, or on their training rows if they hold out none. */
  score(model: ScoredModel, options?: { readonly signal?: AbortSignal }): Promise<number>
}

const tableOptions = {
  target: kinds.text,
  task: oneOf('classes', 'values'),
  ignore: kinds.array,
  test: kinds.notNegative,
  epsilon: kinds.positive,
}

/** The coordinator of a group. Its broker runs until it is closed. */
export class Group implements AsyncDisposable {
  readonly #hub: Hub
  readonly #patience: Patience
  #closed: Promise<void> | undefined

  /** @internal */
  static async open(name: string, options: GroupOptions = {}): Promise<Group> {
    requireOptions('openGroup', options, { home: kinds.text, timeoutMs: kinds.positive, onNote: true, signal: kinds.signal })
    const { home, timeoutMs = 600_000, signal, onNote = (text) => process.emitWarning(text, 'TuttiWarning') } = options
    return new Group(await Hub.open(findGroup(name, home), onNote), { signal, timeoutMs, onNote })
  }

  private constructor(hub: Hub, patience: Patience) {
    this.#hub = hub
    this.#patience = patience
  }

  /** The names of the sites. All take part in every run. */
  get sites(): readonly string[] {
    return siteNames(this.#hub)
  }

  /**
   * Agrees with the sites on the columns, categories and classes of a table that they all offer.
   * @throws {ConfigError} if a site refuses; {@link DataError} if their columns differ
   */
  async table(name: string, options: TableOptions = {}): Promise<GroupTable> {
    const table = await this.siteTable(name, options)
    const score: GroupTable['score'] = async (model, { signal } = {}) => mainScore((await scoreModel(table, model, false, signal)).scores)
    return Object.assign(table.dataset(), { score })
  }

  /** @internal */
  async siteTable(name: string, options: TableOptions): Promise<SiteTable> {
    requireOptions('group.table', options, tableOptions)
    const { target, epsilon, test = target === undefined ? 0 : 0.2 } = options
    const heldOut = Math.round(10 * test)
    if (Math.abs(heldOut - 10 * test) > 1e-9 || heldOut > 9)
      throw new ConfigError(`sites: invalid test — expected 0, 0.1, … or 0.9, got ${test} (sites hold out whole tenths of their rows)`)
    const { sites } = this
    if (sites.length < 2)
      throw new ConfigError(`group: it has ${joinWords(sites) || 'no site'} — expected at least two sites (add one with tutti group admit)`)
    const table = requireName('group.table', name)
    const { results } = await askSites(this.#hub, { task: 'describe', table, target, isPrivate: epsilon !== undefined }, this.#patience)
    if (results.some(({ description }) => !description)) throw new ProtocolError('sites: a site has not described its table')
    const described = new Map(sites.map((site, rank): [string, Description] => [site, results[rank]!.description!]))
    const { ranges, columns, ...agreed } = agreeOn(described, options)
    const doubts = doubtsAbout(described, [...columns.map((column) => column.name), target ?? ''])
    for (const doubt of doubts) this.#patience.onNote(doubt)
    const leastCount = Math.max(...[...described.values()].map((each) => each.leastCount))
    const selection = { table, columns: [...columns], ...agreed, heldOut, leastCount, epsilon }
    return Object.assign(await SiteTable.open(this.#hub, this.#patience, selection, ranges), { doubts })
  }

  close(): Promise<void> {
    this.#closed ??= this.#hub[Symbol.asyncDispose]()
    return this.#closed
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
