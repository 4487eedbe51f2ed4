/** A workload is a model, a dataset and hyperparameters under one id. */
import type { Dataset } from '../../data/dataset.ts'
import type { LoadArguments } from '../../data/registry/load.ts'
import type { DatasetId } from '../../data/registry/registry.ts'
import { ConfigError } from '../../base/errors.ts'
import { defaultMetric, type MetricName } from '../../nn/metrics.ts'
import type { Model } from '../../nn/model.ts'
import type { ScheduleSpec } from '../../nn/schedule.ts'
import type { RunConfig, RunSummary } from '../../engine/records/record.ts'
import type { RunOptions, SpreadOptions, TrainSpec } from '../../run/options/spec.ts'
import type { AgentSpec } from '../../run/agents/plan-agent.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { AnySystem } from '../../systems/define.ts'
import type { DeviceChoice } from '../../nn/device-choice.ts'

interface WorkloadBase {
  readonly id: string
  readonly title: string
  readonly data: DatasetId
  readonly dataOptions: LoadArguments
  /** Converts the loaded dataset to the rows that the system gets. */
  readonly convert?: (data: Dataset) => Dataset
  /** The ids of the default systems: for one worker, and for several. */
  readonly defaultSystems: readonly [string, string]
  /** A run of about a second, with which the tests check every system that lists this workload. Each system needs one workload that has it. */
  readonly quickTest?: {
    readonly rows?: number
    readonly steps?: number
    /** The score that a system must beat in this run. Agents have none, because they need longer. */
    readonly score?: number
    readonly systemOptions?: Readonly<Record<string, unknown>>
  }
  /** The score that counts as learned in the suite, and the library whose runs gave it. */
  readonly target?: { readonly value: number; readonly origin: string }
  /** The publication that describes the model or the dataset. */
  readonly source: string
}

/** A network to train. */
export interface DeepWorkload extends WorkloadBase {
  readonly kind: 'deep'
  /** Builds the model. It receives the dataset, because vocabularies and edges come from there. */
  readonly model: (data: Dataset) => Model
  /** Initial parameter values that come from the dataset, such as node features. */
  readonly known?: (data: Dataset) => TrainedModel['values']
  /** The hyperparameters, as options of `train`. */
  readonly recipe: Recipe
  /** Options for those systems that have them. */
  readonly systemOptions?: Readonly<Record<string, unknown>>
  readonly epochs: number
  /** The number of evaluations in a run (default: 10 to 40, depending on its length). */
  readonly evaluations?: number
  readonly scoreModel?: ScoreModel
  /** Compares the finished network, which takes raw rows, with a baseline. */
  readonly judge?: (model: TrainedModel, choice: DeviceChoice) => Promise<RunSummary['judgement']>
}

/** Computes the scores of a finished network that are too slow for each evaluation. They become fields of the summary. */
export type ScoreModel = (model: TrainedModel, test: Dataset, run: FinishedRun) => Promise<Partial<RunSummary>>
export interface FinishedRun extends RunOptions, DeviceChoice {
  readonly epochs: number
  readonly out: string | undefined
  readonly config: RunConfig
  /** The training rows, and how the run divided them. */
  readonly data: Dataset
  readonly partition: TrainSpec['partition']
}

/** A network for the user's dataset. Its model may be a function of the columns that remain after preprocessing. */
export interface OwnWorkload extends Omit<DeepWorkload, 'model' | 'data' | 'dataOptions' | 'source'> {
  readonly model: (data: Dataset) => TrainSpec['model']
}

/** The options of `train` that a workload sets. */
export type Recipe = Pick<TrainSpec, 'optimizer' | 'loss' | 'metric' | 'gradClipNorm' | 'augmentation' | 'prepare' | 'partition'> & {
  readonly schedule: ScheduleSpec
  readonly globalBatchSize: number
}

/** The metrics of classical workloads. */
export type ScoreName = 'accuracy' | 'rmse' | 'auc' | 'inertiaPerRow' | 'logLikelihood' | 'explainedVariance'

/** How a classical workload scores the models of all systems. */
export type Scoring =
  /** On the test rows. Only a clustering of a dataset without test rows uses the training rows. */
  | { readonly metric: ScoreName; readonly on?: 'training' }
  /** For rows that drift: each row is predicted before the model learns from it. */
  | { readonly prequential: 'classification' | 'clustering' }
  /** The reason why there is no score, as a clause that can follow "because". */
  | { readonly none: string }

/** A classical learner to fit. */
export interface StatisticWorkload extends WorkloadBase {
  readonly kind: 'statistic'
  readonly maxSteps: number
  /** Replaces `maxSteps` for a system whose steps are not passes over all rows. */
  readonly stepsOf?: (data: Dataset, systemOptions: Readonly<Record<string, unknown>>) => number | undefined
  /** Every listed workload has it. */
  readonly scoring?: Scoring
  /** The order of its rows has a meaning, so a comparison does not shuffle them. */
  readonly isOrdered?: boolean
  readonly systemOptions: Readonly<Record<string, unknown>>
}

/** A reinforcement learning task. Its environment replaces the dataset. */
export interface AgentWorkload extends Omit<WorkloadBase, 'data' | 'convert'> {
  readonly kind: 'agent'
  /** The id or the file of the environment. */
  readonly data: string
  /** The maximum number of environment steps. */
  readonly maxSteps: number
  /** The mean return at which the run stops (default: the environment's `solvedAt`, if it has one). */
  readonly until?: number
  readonly model?: AgentSpec['model']
  readonly systemOptions: Readonly<Record<string, unknown>>
}

export type Workload = DeepWorkload | StatisticWorkload | AgentWorkload

/** A listed workload, or one that was made from the user's dataset. */
export type AnyWorkload = Workload | OwnWorkload

/** The default systems of most networks. */
export const defaultSystems = ['solo', 'bsp'] as const

/** A row in a table of workloads. It leaves out `kind`, and may leave out the fields in `Defaulted`. */
type WorkloadRow<W, Defaulted extends keyof W> = Omit<W, 'kind' | Defaulted> & Partial<Pick<W, Defaulted>>

/** Completes a table of networks. By default, they load their dataset without options and use {@link defaultSystems}. */
export function deepWorkloads(rows: readonly WorkloadRow<DeepWorkload, 'dataOptions' | 'defaultSystems'>[]): readonly DeepWorkload[] {
  return rows.map(({ id, title, data, ...rest }) => ({ kind: 'deep', id, title, data, dataOptions: {}, defaultSystems, ...rest }))
}

/** Completes a table of classical workloads. By default, they load no test rows and set no options of their systems. */
export function statisticWorkloads(rows: readonly WorkloadRow<StatisticWorkload, 'dataOptions' | 'systemOptions'>[]): StatisticWorkload[] {
  return rows.map((row) => {
    const { id, title, data, dataOptions = { testRows: 0 }, defaultSystems, maxSteps, systemOptions = {}, source, ...rest } = row
    return { kind: 'statistic', id, title, data, dataOptions, defaultSystems, maxSteps, systemOptions, ...rest, source }
  })
}

/** Completes a table of environments. By default, they set no options of their systems. */
export function agentWorkloads(rows: readonly WorkloadRow<AgentWorkload, 'dataOptions' | 'systemOptions'>[]): AgentWorkload[] {
  return rows.map(({ id, title, data, ...rest }) => ({ kind: 'agent', id, title, data, dataOptions: {}, systemOptions: {}, ...rest }))
}

/** The fields of a workload on generated waveforms. */
export const waveforms = (rows: number) => ({ data: 'waveform-21', dataOptions: { rows, testRows: 0 } }) as const

/** The number of classes in a dataset. */
export const classesOf = ({ classes = [] }: Dataset): number => classes.length

/** The metric that the evaluations of a network report. */
export function metricOfWorkload({ recipe: { metric, loss = 'cross-entropy' } }: Pick<DeepWorkload, 'recipe'>): MetricName {
  return metric ?? defaultMetric(typeof loss === 'function' ? 'model' : loss)
}

/** Options of `runWorkload`. */
export interface WorkloadOptions extends SpreadOptions, Pick<TrainSpec, 'device'> {
  /** Use only the first n training rows. */
  readonly rows?: number
  /** When to stop (default: set by the workload). */
  readonly until?: Partial<TrainSpec['until']>
  /** Options of `train` that override those of the workload. Classical workloads and agents accept only a few. */
  readonly train?: Partial<Omit<TrainSpec, keyof SpreadOptions | 'model' | 'data' | 'until'> & Pick<AgentSpec, 'evaluationEpisodes'>>
}

type Training = Pick<WorkloadOptions, 'until' | 'train'>

/** The few training options that classical workloads and agents accept. Networks accept all but `evaluationEpisodes`. */
const taken = {
  statistic: ['until.steps', 'partition', 'checkpointEverySeconds'],
  agent: ['until.steps', 'until.metric', 'evaluateEvery', 'evaluationEpisodes', 'checkpointEverySeconds'],
} as const

/** Whether a workload accepts a training option, such as `until.epochs` or `globalBatchSize`. */
export function takes({ kind }: Pick<Workload, 'kind'>, option: string): boolean {
  return kind === 'deep' ? option !== 'evaluationEpisodes' : (taken[kind] as readonly string[]).includes(option)
}

/** Keeps the options that a workload accepts. A comparison needs this, because it passes the same options to all workloads. */
export function ownTraining(workload: AnyWorkload, { until = {}, train = {} }: Training): Training {
  const own = (options: object, prefix: string) =>
    Object.fromEntries(Object.entries(options).filter(([name]) => takes(workload, `${prefix}${name}`)))
  return { until: own(until, 'until.'), train: own(train, '') }
}

/** @throws {ConfigError} naming the options that the workload does not accept */
export function requireTaken(workload: Workload, { until = {}, train = {} }: Training): void {
  const named = [...Object.entries(until).map(([name, value]) => [`until.${name}`, value] as const), ...Object.entries(train)]
  const foreign = named.flatMap(([name, value]) => (value === undefined || takes(workload, name) ? [] : [name]))
  if (workload.kind === 'deep' || foreign.length === 0) return
  throw new ConfigError(
    `${workload.id}: is not a network, so it does not accept ${foreign.join(', ')} — expected only ${taken[workload.kind].join(', ')}`,
  )
}

/** Those of the given options that a system has. */
export function optionsTakenBy({ options }: AnySystem, given: Readonly<Record<string, unknown>> = {}): Record<string, unknown> {
  return Object.fromEntries(Object.entries(given).filter(([name]) => name in options))
}
