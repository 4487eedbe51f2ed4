/**
 * A workload is a model, a dataset and hyperparameters under one id.
 * @packageDocumentation
 */
import type { Dataset } from '../data/dataset.ts'
import type { LoadArguments } from '../data/load.ts'
import type { DatasetId } from '../data/registry.ts'
import { defaultMetric } from '../nn/metrics.ts'
import type { MetricName } from '../nn/metrics.ts'
import type { Model } from '../nn/model.ts'
import type { ScheduleSpec } from '../nn/schedule.ts'
import type { TrainSpec } from '../run/options/spec.ts'
import type { TrainedModel } from '../inference/trained-model.ts'

interface WorkloadBase {
  readonly id: string
  readonly title: string
  readonly data: DatasetId
  readonly dataOptions: LoadArguments
  /** The ids of the default systems: for one worker, and for several. */
  readonly defaultSystems: readonly [string, string]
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
  readonly epochs: number
}

/** A network for the user's dataset. Its model may be a function of the columns that remain after preprocessing. */
export interface OwnWorkload extends Omit<DeepWorkload, 'model' | 'data' | 'dataOptions' | 'source'> {
  readonly model: (data: Dataset) => TrainSpec['model']
}

/** The options of `train` that a workload sets. */
export type Recipe = Pick<TrainSpec, 'optimizer' | 'loss' | 'metric' | 'gradClipNorm' | 'augmentation' | 'prepare'> & {
  readonly schedule: ScheduleSpec
  readonly globalBatchSize: number
}

/** A classical learner to fit. */
export interface StatisticWorkload extends WorkloadBase {
  readonly kind: 'statistic'
  readonly maxSteps: number
  readonly systemOptions: Readonly<Record<string, unknown>>
}

/** A reinforcement learning task. Its environment replaces the dataset. */
export interface AgentWorkload extends Omit<WorkloadBase, 'data'> {
  readonly kind: 'agent'
  /** Id of the environment. */
  readonly data: string
  /** The maximum number of environment steps. */
  readonly maxSteps: number
  /** The mean return at which the run stops. */
  readonly until: number
  readonly systemOptions: Readonly<Record<string, unknown>>
}

export type Workload = DeepWorkload | StatisticWorkload | AgentWorkload

/** A listed workload, or one that was made from the user's dataset. */
export type AnyWorkload = Workload | OwnWorkload

/** The default systems of most networks. */
export const defaultSystems = ['solo', 'bsp'] as const

/** The number of classes in a dataset. */
export const classesOf = ({ classes = [] }: Dataset): number => classes.length

/** The metric that the evaluations of a network report. */
export function metricOfWorkload({ recipe: { metric, loss = 'cross-entropy' } }: Pick<DeepWorkload, 'recipe'>): MetricName {
  return metric ?? defaultMetric(loss)
}
