/**
 * The record of a run is its folder `runs/<id>/`, with config.json, metrics.jsonl, traffic.json, ranks.json, trace.json, model.onnx and
 * checkpoint/. Reports, claims and calibration read only records. All times are in seconds, and all sizes in bytes.
 */
import type { DeviceSummary } from '../../nn/runtime/device/device-log.ts'
import type { ErrorJSON } from '../../base/errors.ts'
import type { LinkTraffic } from '../../fabric/communicator.ts'
import type { FabricName } from '../../fabric/launch.ts'
import type { StageTime } from '../../base/stage-clock.ts'
import type { RowRules } from '../../data/row-rules.ts'

/** The configuration of a run: workload, system, fabric, workers, seed, and the effective value of every option. */
export interface RunConfig {
  readonly format: string
  readonly recordVersion: number
  readonly id: string
  readonly system: string
  /** `lenet-5/mnist`, `kmeans/mnist`, or `model/data` for the user's own model and dataset. */
  readonly workload: string
  /** The pretrained model that the run began with: `hf:NAME` or the name of a folder, its commit on the hub, and its licence. */
  readonly origin?: { readonly name: string; readonly commit?: string; readonly licence?: string }
  readonly fabric: FabricName | 'sites'
  /** Where the workers run: solo (1 worker), parallel (threads), distributed (processes), hybrid or virtual. */
  readonly paradigm: 'solo' | 'parallel' | 'distributed' | 'hybrid' | 'virtual'
  readonly workers: number
  /** The number of processes, each with `threadsPerProcess` workers. */
  readonly processes: number
  readonly threadsPerProcess: number
  readonly hosts: readonly string[]
  readonly seed: number
  readonly rows: number
  readonly globalBatchSize?: number
  readonly systemOptions: Readonly<Record<string, unknown>>
  /** All other options, under their names in the library (optimizer, until, schedule, …). */
  readonly options: Readonly<Record<string, unknown>>
  readonly programHash: string
  readonly dataHash: string
  /** SHA-256 of the training and test rows before preprocessing; a resumed run compares it. Absent without rows. */
  readonly givenHash?: string
  /** How the rows were read and prepared. A resumed run keeps these rules. */
  readonly rowRules?: RowRules
  /** The workload's defaults for a network, before the user's options. A resumed run keeps them. */
  readonly recipe?: object
  /** The main metric (`accuracy`, `inertia`, `relativeError`, `rmse`), and whether higher or lower is better. */
  readonly metric: { readonly name: string; readonly better: 'higher' | 'lower' }
  readonly preflight: Preflight
  readonly machine: MachineInfo
  readonly startedAt: string
  readonly version: string
}

/** The facts that a comparison adds to a record, as `config.options.comparison`. */
export interface ComparisonFacts {
  /** A hash of everything that determines the run. A resumed comparison keeps the runs whose keys it needs. */
  readonly key: string
  /** The Git commit of tutti, if it runs from a clone. */
  readonly commit?: string
  /** Runs of different groups are not compared with each other. */
  readonly group?: string
  /** The system with its own settings, such as `ssp:staleness=8`. */
  readonly variant?: string
  /** Describes the hosts, if they were network namespaces of one machine. */
  readonly emulated?: string
  /** The run has the times of `plan`, and learned nothing. */
  readonly isForecast?: boolean
}

/** The step count for runs that stop by their own criterion. */
export const anySteps = 1e9

/** The estimates before a run starts. The command line prints them in one line. */
export interface Preflight {
  readonly ranks: number
  readonly threads: number
  /** Present on `mpi` and `hybrid`. */
  readonly processes?: number
  /** The number of hosts with workers, if a host list says so. */
  readonly numHosts?: number
  /** The host whose memory is scarcest (default: the driver's). */
  readonly host?: string
  /** Expected peak memory of all processes on that host. */
  readonly memoryBytes: number
  /** The part of it that grows with the number of rows. */
  readonly rowBytes?: number
  /** The option `memory`, if it was given. */
  readonly limitBytes?: number
  /** The memory that the run would need with all rows loaded. Present only if it trains in passes because they do not fit. */
  readonly inMemoryBytes?: number
  readonly freeBytes: number
  readonly bytesPerStep: number
  readonly steps: number
  /** Expected time on the train clock, if it could be estimated. */
  readonly expectedSeconds?: number
}

export interface MachineInfo {
  readonly cpu: string
  readonly cores: number
  readonly simd: readonly string[]
  readonly memoryBytes: number
  readonly platform: string
  readonly versions: Readonly<Record<string, string>>
}

/**
 * One line of metrics.jsonl. `time` is the train clock, which starts at the barrier after launch, compilation, data loading and warm-up. It
 * excludes evaluation, except for agents, whose actors may continue in the meantime.
 */
export type MetricRow =
  | {
      readonly kind: 'step'
      readonly step: number
      readonly epoch: number
      readonly samples: number
      readonly time: number
      readonly loss: number
      readonly learningRate?: number
      readonly acting?: Acting
    }
  | {
      readonly kind: 'evaluation'
      readonly split: 'test' | 'validation' | 'train'
      readonly step: number
      readonly epoch: number
      readonly samples: number
      readonly time: number
      readonly loss?: number
      readonly metric: number
      /** For an agent: the number of episodes. */
      readonly episodes?: number
      /** For agents and networks with roles: the part of the training time that the evaluation took. */
      readonly seconds?: number
    }

/** How an agent has acted since its last report. A field is absent if the system has no such value. */
export interface Acting {
  /** The mean number of updates between acting and learning from that experience. */
  readonly policyLag?: number
  /** The mean return of the training episodes, which include exploration. */
  readonly trainingReturn?: number
}

/** The resources that one worker used. `compute + communicate + wait` ≤ `train`; the rest is executor overhead and evaluation. */
export interface RankRecord {
  readonly rank: number
  readonly host: string
  readonly pid: number
  readonly steps: number
  readonly trainSeconds: number
  readonly computeSeconds: number
  /** Time spent sending or reducing data, without waiting. */
  readonly communicateSeconds: number
  /** Time spent waiting for other workers. */
  readonly waitSeconds: number
  /** Time for evaluation, checkpoints and everything else that the train clock excludes. */
  readonly otherSeconds: number
  /** The part of `trainSeconds` and `otherSeconds` in which the worker was ready, but had no core. Only Linux reports it; elsewhere it is 0. */
  readonly queuedSeconds?: number
  /** The operations that a fault counts. Only a worker with an injected fault has them. */
  readonly operations?: number
  readonly cpuSeconds: number
  readonly peakRssBytes: number
  /** Histogram of the staleness (in updates) of the parameters that each gradient was computed on. */
  readonly staleness?: Readonly<Record<number, number>>
  /** Number of blocks that were read during steps, for tables on disk. */
  readonly blockReads?: number
  /** Per sampled step: [step, compute, communicate, wait] in seconds, for the check T_step = max(T_rank). */
  readonly stepTimes: readonly (readonly [number, number, number, number])[]
  readonly error?: ErrorJSON
}

/** The content of traffic.json, summed over all workers. */
export interface TrafficRecord {
  readonly links: readonly LinkTraffic[]
  readonly phases: Readonly<Record<string, { rounds: number; waitSeconds: number; operations: number; algorithm?: string }>>
}

/** Chrome trace event (complete events only, microseconds on the train clock; pid = host index, tid = rank). */
export interface TraceEvent {
  readonly name: string
  readonly cat: 'compute' | 'communicate' | 'wait' | 'other'
  readonly ph: 'X'
  readonly ts: number
  readonly dur: number
  readonly pid: number
  readonly tid: number
  readonly args?: { readonly step: number }
}

/** The differential privacy of a model: it is (`epsilon`, `delta`)-private for each client, over all steps since the first start. */
export interface PrivacySpent {
  readonly epsilon: number
  readonly delta: number
  /** The standard deviation of the noise, as a multiple of the clipping norm. */
  readonly noise: number
  /** The noise came from the seed of a reproducible run. Anyone who knows the seed can remove it, so the guarantee does not hold. */
  readonly isSeeded: boolean
  /** What the guarantee protects (default: a whole client). */
  readonly unit?: 'row' | 'person'
}

/** One evaluation. `time` is the train clock in seconds. */
export interface CurvePoint {
  readonly time: number
  readonly epoch: number
  readonly step: number
  readonly metric: number
}

/** The quality of a model, measured in the same way for all systems on a workload. */
export interface Score {
  readonly name: string
  readonly better: 'higher' | 'lower'
  /** The scored rows. `prequential` means each row of a stream, before the model learned from it. */
  readonly on: 'test' | 'validation' | 'prequential' | 'training'
  readonly value: number
  /** The number of scored rows, for classical workloads. */
  readonly rows?: number
  /** Present if the value has the noise of differential privacy, with this standard deviation. */
  readonly noise?: { readonly epsilon: number; readonly deviation: number }
  /** The 95 % interval of a value with noise. */
  readonly interval?: readonly [low: number, high: number]
  /** The scores after fewer steps, if a classical run has reached the target of its comparison. */
  readonly earlier?: readonly CurvePoint[]
}

/** How a run ended. */
export interface RunSummary {
  readonly status: 'done' | 'failed' | 'interrupted'
  readonly error?: ErrorJSON
  readonly steps: number
  /**
   * The step from which the run resumed. The workers' times, bytes and traces cover only later steps; the metrics and `trainSeconds` cover
   * all.
   */
  readonly resumedAt?: number
  /** The workers that failed and were replaced, if there were any. */
  readonly replaced?: readonly Replacement[]
  /** Each time that all workers started again, if they did. `config` has the workers of the first start. */
  readonly restarts?: readonly Restart[]
  readonly epochs: number
  /** Time on the train clock. `totalSeconds` is the time since the command started. */
  readonly trainSeconds: number
  readonly totalSeconds: number
  /** The stages of the last command or `autofit` call that worked on this record. They include the work before and after the run. */
  readonly stages?: readonly StageTime[]
  /** The time that the last workers spent on checkpoints. */
  readonly savingSeconds?: number
  readonly samplesPerSecond: number
  readonly cpuSeconds: number
  readonly peakRssBytes: number
  /** The last evaluation. For a classical system, it is the system's own figure, such as its training objective. */
  readonly finalMetric?: number
  /** The score that a classical workload gave the model, or the reason why it gave none. */
  readonly score?: Score
  readonly whyUnscored?: string
  /** For a network that has learned the classes or values of the user's data. */
  readonly judgement?: RunJudgement
  /** In a comparison: the cores that other programs left idle, as the lower of two samples before and after the run. */
  readonly idleCores?: number
  /** In the suite: the time of a fixed computation before or after the run, divided by its time at the start. */
  readonly slowdown?: number
  /** In the suite, or in a forecast: the run has timed operations for its simulation, so the state of the machine has affected it. */
  readonly hasTimedOperations?: true
  readonly finalLoss?: number
  /** For a translation workload: the BLEU score of its test sentences, from 0 to 100. */
  readonly bleu?: number
  /** For a federated system on `fed/mnist`: the mean accuracy of the worst tenth of its clients. */
  readonly worstClients?: number
  /** The number of clusters that a system chose with `k: 'auto'`. */
  readonly clusters?: number
  /** The number of backup tasks of MapReduce since the workers last started. */
  readonly backupTasks?: number
  /** Present if the system trained with differential privacy. */
  readonly privacy?: PrivacySpent
  /** Present if the run used the device `gpu`. */
  readonly device?: DeviceSummary
  /** The checkpoint from which `--resume` continues. */
  readonly checkpoint?: string
}

/** How a network compares with the simplest baseline on held-out rows. */
export interface RunJudgement {
  /** The notation of the rule that held them out, and why tutti has chosen it. */
  readonly split: { readonly rule: string; readonly reason?: string }
  readonly verdict: { readonly code: string; readonly headline: string; readonly text: string }
  /** The classes that it never predicted correctly. */
  readonly unfound?: readonly string[]
}

/** A worker that failed, and whose rank a new worker took. */
export interface Replacement {
  readonly rank: number
  /** The last step that the run had reported, and the time since the command started. */
  readonly step: number
  readonly seconds: number
  readonly cause: string
  /** Present if a process was lost, so that all workers restarted from the checkpoint of this step. */
  readonly restartedAt?: number
}

/** A new start of all workers, after a loss or because the hosts have changed. */
export interface Restart {
  readonly kind: 'lost' | 'grown' | 'shrunk'
  /** A few words, such as `host b lost` or `rank 1 lost`. */
  readonly cause: string
  /** The last step that the old workers had reported or saved, and the time since the command started. */
  readonly step: number
  readonly seconds: number
  readonly workersBefore: number
  /** The new workers and their hosts. */
  readonly workers: number
  readonly hosts: readonly string[]
  readonly lostHosts: readonly string[]
  /** The steps up to `step` that were not saved. */
  readonly repeatedSteps: number
  /** The time from the last report of the old workers to the first report of the new ones. */
  readonly delaySeconds: number
}

/** A complete record, as `readRun` returns it. */
export interface RunRecord {
  readonly config: RunConfig
  readonly summary: RunSummary
  readonly metrics: readonly MetricRow[]
  readonly ranks: readonly RankRecord[]
  readonly traffic: TrafficRecord
  readonly trace: readonly TraceEvent[]
  /** An animated SVG file of the trained agent, if its run had a folder. */
  readonly animation?: string
}

/** The fields of the summary that a role supplies. */
export type RoleFacts = Pick<RunSummary, 'clusters' | 'backupTasks' | 'privacy'>
