/** A table whose rows are at the sites. It turns the calls of estimators, `fit` and `train` into requests. */
import { ConfigError, DataError, ProtocolError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { sumOf } from '../../base/sums.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { Taken } from '../../data/preprocessing/automatic.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import type { EstimatorDelegate } from '../../estimators/at-sites.ts'
import type { Estimator, FitOptions } from '../../estimators/estimator.ts'
import type { FitRun, FitSpec } from '../../run/fit.ts'
import type { RunOptions, TrainSpec } from '../../run/options/spec.ts'
import { type Delegate, withOwners } from '../../run/owners.ts'
import type { TrainRun } from '../../run/train-result.ts'
import { findSystem } from '../../systems/index.ts'
import { encode } from '../link/codec.ts'
import { digestOf } from '../link/identity.ts'
import { agreedDataset } from '../shared/agreed-dataset.ts'
import { offerOf, requireNoise, requireOfferedEstimator } from '../shared/offered.ts'
import type { Request, RequestFor } from '../shared/request.ts'
import type { Selection } from '../shared/selection.ts'
import type { Training } from '../shared/training.ts'
import { type ColumnSummary, summarise } from '../shared/summary.ts'
import type { Agreement } from './agree.ts'
import { askSites, type Patience, siteNames } from './gather.ts'
import type { Hub } from './hub.ts'
import { runAtSites } from './launch-sites.ts'
import { defaultsOf, estimatorDefaults, fitAtSites } from './site-defaults.ts'
import { automaticAtSites, needsQuantiles, requireOfferedStep, standIn, summaryOfRanges } from './stand-in.ts'
import { trainNetwork } from './train-network.ts'
import { commonTraining, recordSpec } from './training-options.ts'

/** Fitted steps of preprocessing, and the stand-in rows after them. */
export interface Prepared {
  readonly steps: Transformer[]
  readonly rows: Dataset
}

export class SiteTable implements EstimatorDelegate {
  readonly hub: Hub
  readonly patience: Patience
  readonly selection: Selection
  /** By rank: the numbers of training rows and of held-out rows. */
  readonly sizes: readonly (readonly [number, number])[]
  /** Columns in which the sites may mean the same with different words. */
  doubts: readonly string[] = []
  /** The columns that have conversations. */
  chats: readonly string[] = []
  readonly #ranges: Agreement['ranges']
  #summary: { readonly hasQuantiles: boolean; readonly columns: readonly ColumnSummary[] } | undefined

  /** Asks the sites how many rows they have. */
  static async open(hub: Hub, patience: Patience, selection: Selection, ranges: Agreement['ranges']): Promise<SiteTable> {
    const { results } = await askSites(hub, { task: 'count', ...selection }, patience)
    const sizes = results.flatMap(({ description }) => (description?.rows ? [description.rows] : []))
    if (sizes.length < results.length) throw new ProtocolError('sites: a site has not counted its rows')
    return new SiteTable(hub, patience, selection, ranges, sizes)
  }

  private constructor(hub: Hub, patience: Patience, selection: Selection, ranges: Agreement['ranges'], sizes: SiteTable['sizes']) {
    this.hub = hub
    this.patience = patience
    this.selection = selection
    this.sizes = sizes
    this.#ranges = ranges
  }

  /** The same table without held-out rows. */
  whole(): Promise<SiteTable> {
    return SiteTable.open(this.hub, this.patience, { ...this.selection, heldOut: 0 }, this.#ranges)
  }

  /** A dataset that throws if its values are read, so that no code can work on rows that are not there. */
  dataset(part: 'train' | 'test' | 'all' = 'train'): Dataset {
    const sizes = this.sizes.map(([train, test]) => ({ train, test, all: train + test })[part])
    const refuse = (): never => {
      throw new DataError(
        `sites: the rows of ${this.selection.table} stay at their sites, so they cannot be read (pass the table to fit, train or its own score)`,
      )
    }
    const data = agreedDataset(this.selection, sumOf(sizes), refuse, refuse, digestOf(encode([this.selection, sizes])))
    return this.#marked(data, part === 'train' ? this : undefined, sizes)
  }

  ask(request: Request, signal = this.patience.signal): ReturnType<typeof askSites> {
    return askSites(this.hub, request, { ...this.patience, signal })
  }

  /** The pooled statistics of the training rows. The sites sum them once. */
  async summary(hasQuantiles: boolean, signal?: AbortSignal): Promise<readonly ColumnSummary[]> {
    const { selection } = this
    const rows = sumOf(this.sizes.map(([train]) => train))
    if (selection.epsilon !== undefined) return summaryOfRanges(selection, rows, this.#ranges)
    if (this.#summary?.hasQuantiles === hasQuantiles) return this.#summary.columns
    const request = { task: 'summarise', ...selection, rows, hasQuantiles } as const
    const { totals } = await this.ask(request, signal)
    const summing = summarise(request, undefined)
    let next = summing.next()
    for (; !next.done; next = summing.next()) {
      const total = totals.shift()
      if (total?.length !== next.value.length) throw new ProtocolError('sites: the statistics of the sites are incomplete')
      next.value.set(total)
    }
    this.#summary = { hasQuantiles, columns: next.value }
    return next.value
  }

  /** Fits the steps of preprocessing that are not fitted yet. */
  async prepare(given: readonly unknown[], takes: Taken, signal?: AbortSignal): Promise<Prepared> {
    if (given.lastIndexOf('auto') > 0) throw new ConfigError('sites: auto must be the first step of the preprocessing')
    const steps = given.map((step) => (step === 'auto' ? automaticAtSites(this.selection.columns, takes) : requireOfferedStep(step)))
    const summary = await this.summary(
      steps.some((step) => !step.isFitted && needsQuantiles(step)),
      signal,
    )
    let rows = standIn(this.selection, this.dataset().rows, summary)
    const fitted = steps.map((step) => {
      const own = step.isFitted ? step : step.clone().fit(rows)
      rows = own.transform(rows)
      return own
    })
    return { steps: fitted, rows }
  }

  /** The fields of a request that describe the rows of a model. */
  rowsAfter(steps: readonly Transformer[]): Selection & Pick<RequestFor<'train'>, 'preparation'> {
    return { ...this.selection, preparation: steps.map((step) => step.toJSON()) as unknown as RequestFor<'train'>['preparation'] }
  }

  trainingRequest(steps: readonly Transformer[], training: Training): RequestFor<'train'> {
    return { task: 'train', ...this.rowsAfter(steps), rows: this.sizes.map(([train]) => train), training }
  }

  async fitEstimator<Last extends Estimator<object, unknown>>(given: Last, steps: readonly unknown[], y: unknown, how: FitOptions) {
    const name = requireOfferedEstimator(given.constructor.name)
    const defaults = defaultsOf(how.resume)
    const last = given.withDefaults(estimatorDefaults(this, name, defaults))
    if ((y ?? how.sampleWeight) !== undefined)
      throw new ConfigError('sites: the coordinator has no rows, so it cannot pass y or sampleWeight (name the target in group.table)')
    const isPrivate = this.selection.epsilon !== undefined
    if (isPrivate) requireNoise(offerOf(name), `sites: ${name}`)
    recordSpec(how)
    if (how.system !== undefined && findSystem(how.system).kind === 'deep')
      throw new ConfigError(`sites: ${findSystem(how.system).id} trains networks, not estimators (use tutti run --group, or train)`)
    const prepared = await this.prepare(steps, last.takes, how.signal)
    const system = how.system ?? (isPrivate ? 'fl-secagg' : offerOf(name).system)
    const fit = (spec: FitSpec, options: RunOptions) => this.#fit(prepared, fitAtSites(this, name, spec, defaults), options)
    await last.fit(this.#marked(prepared.rows, { fit, train: this.train }), { ...how, ...present({ system }) })
    if (last.lastRun?.config.fabric !== 'sites') throw new ConfigError(`sites: ${name} cannot use the rows of sites with these options`)
    return { before: prepared.steps, last }
  }

  async fit(spec: FitSpec, options: RunOptions): Promise<FitRun> {
    if (spec.sampleWeight) throw new ConfigError('sites: the coordinator has no rows, so it cannot pass sampleWeight')
    return await this.#fit(await this.prepare([], 'scaled', options.signal), spec, options)
  }

  readonly train = (spec: TrainSpec, options: RunOptions): Promise<TrainRun> => trainNetwork(this, spec, options)

  async #fit({ steps, rows }: Prepared, spec: FitSpec, options: RunOptions): Promise<FitRun> {
    const input = { ...spec.input }
    const job = {
      kind: 'fit',
      maxSteps: spec.maxSteps ?? 300,
      input,
      weights: spec.sampleWeight && classWeights(rows, spec.sampleWeight),
    } as const
    const request = this.trainingRequest(steps, { ...commonTraining(spec, spec.system, this), job })
    const { record, state } = await runAtSites(this.hub, request, { rows, spec: recordSpec(spec), patience: this.patience }, options)
    return { ...record, state, ofRows: {}, ...present({ dir: spec.out }) }
  }

  #marked(data: Dataset, delegate: Delegate | undefined, sizes = this.sizes.map(([train]) => train)): Dataset {
    const sites = siteNames(this.hub).map((name, rank) => ({ name, rows: sizes[rank]! }))
    return withOwners(data, { sites, leastCount: this.selection.leastCount, delegate })
  }
}

/** The weights that an estimator has given to the stand-in rows depend only on their classes. */
function classWeights({ target, classes = [] }: Dataset, weights: ArrayLike<number>): { ofClasses: number[]; total: number } {
  const ofClasses = classes.map(() => 1)
  for (const [row, label] of (target?.values ?? []).entries()) ofClasses[label] = Math.fround(weights[row]!)
  return { ofClasses, total: sumOf(Float64Array.from(weights, Math.fround)) }
}
