/** Reduces a record to one row with the numbers that tables, charts and verdicts use. Times are in seconds, and sizes in bytes. */
import { groupBy } from '../../base/group-by.ts'
import { present } from '../../base/present.ts'
import { sumOf } from '../../base/sums.ts'
import { pick } from './pick.ts'
import { scoreOfRun } from './run-score.ts'
import type { ComparisonFacts, CurvePoint, MetricRow, RankRecord, Restart, RoleFacts, RunConfig, RunRecord, RunSummary } from './record.ts'
import { type RankLoss, declaredTarget, isFaulty, rankLoss, slowdownOf } from './run-outcome.ts'
import { type StepCheck, stepCheck } from './step-check.ts'
import { mean } from '../../base/statistics.ts'

/** Whether the workers are threads, processes or both. */
export type Paradigm = RunConfig['paradigm']

/** Traffic of one phase, mean per worker and step. */
export interface PhaseTraffic {
  readonly phase: string
  readonly bytes: number
  readonly rounds: number
  readonly waitSeconds: number
}

/** The fractions of one worker's train time. `rest` is executor overhead, plus the time in collectives if there is only one worker. */
export interface RankShare {
  readonly rank: number
  readonly host: string
  readonly steps: number
  readonly compute: number
  readonly communicate: number
  readonly wait: number
  readonly rest: number
}

/** The summary of a run, which is one row of `results.json`. */
export interface RunRow
  extends RoleFacts,
    Omit<ComparisonFacts, 'key'>,
    Pick<RunConfig, 'id' | 'workload' | 'rows' | 'system' | 'systemOptions' | 'seed' | 'globalBatchSize' | 'startedAt'>,
    Pick<RunConfig, 'paradigm' | 'fabric' | 'workers' | 'processes' | 'threadsPerProcess'>,
    Pick<RunSummary, 'status' | 'error' | 'checkpoint' | 'score' | 'whyUnscored' | 'worstClients'>,
    Pick<RunSummary, 'idleCores' | 'slowdown' | 'hasTimedOperations'>,
    Pick<RunSummary, 'steps' | 'epochs' | 'trainSeconds' | 'totalSeconds' | 'samplesPerSecond' | 'cpuSeconds'>,
    Pick<RunSummary, 'finalMetric' | 'finalLoss' | 'bleu'> {
  readonly hosts: number
  /** The simulated network, as given in the run's options. */
  readonly network?: string
  /** Whether faults were injected. Such a run is not compared, unless it is `slowed`. */
  readonly faulty: boolean
  /** Describes the injected faults, if they only slow workers down. */
  readonly slowed?: string
  /** Present if the run lost a worker, through an injected fault or otherwise. */
  readonly loss?: RankLoss
  readonly restarts?: readonly Restart[]
  /** The largest number of workers on one machine. If it exceeds `cores`, workers share cores. */
  readonly ranksPerHost: number
  readonly cores: number
  /** Peak resident bytes of all processes on the busiest host, and of the largest process. */
  readonly peakBytesPerHost: number
  readonly peakBytesPerProcess: number
  readonly metricName: string
  readonly better: 'higher' | 'lower'
  /** The score that the run's `until` asks for. */
  readonly target?: number
  /** The score that `reach` of a comparison asks for. It does not stop the run. */
  readonly reach?: number
  readonly curve: readonly CurvePoint[]
  /** Bytes that all workers send per step for training. `bytesBetweenProcesses` is the part that leaves a process. */
  readonly bytesPerStep: number
  readonly bytesBetweenProcesses: number
  readonly messagesPerStep: number
  /** Mean bytes that a worker sends per step. `busiestWorkerBytes` is the most that one worker sends or receives. */
  readonly bytesPerWorkerStep: number
  readonly busiestWorkerBytes: number
  readonly roundsPerWorkerStep: number
  readonly phases: readonly PhaseTraffic[]
  /** Fractions of the train time, averaged over the workers. */
  readonly communicateShare: number
  readonly waitShare: number
  readonly ranks: readonly RankShare[]
  readonly stepCheck?: StepCheck
  /** The mean step of the slowest worker, after the first quarter of the run. */
  readonly warmStepSeconds?: number
  /** The mean fraction of the time in which a worker was ready, but had no core. */
  readonly queuedShare?: number
  /** The time between the steps that is not train time, such as evaluations and checkpoints. */
  readonly otherSeconds?: number
  /** Present if the rows did not fit into memory, so that the run read them from the disk in passes. */
  readonly inPasses?: boolean
  /** For an agent: the mean policy lag in updates, if the system reports it. */
  readonly policyLag?: number
  /** For agents and networks with roles: the part of `trainSeconds` that evaluations took. */
  readonly evaluationSeconds?: number
}

/** Summarises a record. */
export function summarizeRun(record: RunRecord): RunRow {
  const { config, summary } = record
  const finalMetric = summary.finalMetric ?? curveOf(record).at(-1)?.metric
  const { key: _, ...compared } = comparisonFacts(config)
  return {
    ...pick(config, 'id', 'workload', 'rows', 'system', 'systemOptions', 'paradigm', 'fabric', 'workers', 'processes', 'threadsPerProcess'),
    // A worker that was lost before it reported has no host.
    hosts: Math.max(1, new Set(record.ranks.flatMap((rank) => (rank.host === '' ? [] : [rank.host]))).size),
    ...pick(config, 'seed', 'globalBatchSize'),
    ...present({ network: networkOf(config) }),
    startedAt: config.startedAt,
    ...pick(summary, 'status', 'error', 'checkpoint'),
    faulty: isFaulty(config),
    ...present({ loss: rankLoss(record), restarts: summary.restarts }),
    // Emulated hosts share the cores of one machine.
    ranksPerHost: compared.emulated ? config.workers : ranksPerHost(record),
    cores: config.machine.cores,
    ...pick(summary, 'steps', 'epochs', 'trainSeconds', 'totalSeconds', 'samplesPerSecond', 'cpuSeconds'),
    ...peakMemory(record),
    metricName: config.metric.name,
    better: config.metric.better,
    ...present({ finalMetric }),
    ...pick(summary, 'finalLoss', 'privacy', 'bleu', 'clusters', 'backupTasks'),
    ...present({ target: declaredTarget(config) }),
    ...scoreOfRun(record),
    ...present({ slowed: slowdownOf(config), idleCores: summary.idleCores, reach: config.options.reach as number | undefined }),
    curve: curveOf(record),
    ...trafficOf(record),
    ...sharesOf(record),
    ...present({ stepCheck: stepCheck(record) }),
    ...actingOf(record),
    ...compared,
    ...pick(summary, 'slowdown', 'hasTimedOperations', 'worstClients'),
    ...present({ inPasses: config.options['inPasses'] as boolean | undefined, otherSeconds: record.ranks[0]?.otherSeconds }),
    ...(record.ranks.length > 0 && { warmStepSeconds: warmStepSeconds(record), queuedShare: queuedShare(record) }),
  }
}

/** Empty for a run that belongs to no comparison. */
export function comparisonFacts({ options }: RunConfig): Partial<ComparisonFacts> {
  return (options['comparison'] ?? {}) as Partial<ComparisonFacts>
}

/** A median would ignore work that only some steps do. */
function warmStepSeconds({ ranks }: RunRecord): number {
  const warmMean = ({ stepTimes }: RankRecord): number =>
    mean(stepTimes.slice(stepTimes.length >> 2).map(([, compute, communicate, wait]) => compute + communicate + wait))
  return ranks.reduce((longest, rank) => Math.max(longest, warmMean(rank)), 0)
}

function queuedShare({ ranks }: RunRecord): number {
  return mean(
    ranks.map(({ queuedSeconds = 0, trainSeconds, otherSeconds }) => queuedSeconds && queuedSeconds / (trainSeconds + otherSeconds)),
  )
}

function actingOf({ metrics }: RunRecord): Pick<RunRow, 'policyLag' | 'evaluationSeconds'> {
  const lags = metrics.flatMap((row) => (row.kind === 'step' ? (row.acting?.policyLag ?? []) : []))
  const seconds = metrics.flatMap((row) => (row.kind === 'evaluation' ? (row.seconds ?? []) : []))
  return {
    ...(lags.length > 0 && { policyLag: mean(lags) }),
    ...(seconds.length > 0 && { evaluationSeconds: sumOf(seconds) }),
  }
}

const splits = ['validation', 'test', 'train'] as const

/** The evaluations on the first available of `splits`. If only the final score is known, the curve has a single point. */
function curveOf(record: RunRecord): CurvePoint[] {
  const evaluations = record.metrics.filter((row): row is Extract<MetricRow, { kind: 'evaluation' }> => row.kind === 'evaluation')
  const split = splits.find((name) => evaluations.some((row) => row.split === name))
  const points = evaluations
    .filter((row) => row.split === split && Number.isFinite(row.metric))
    .map(({ time, epoch, step, metric }) => ({ time, epoch, step, metric }))
  const { finalMetric, trainSeconds, epochs, steps } = record.summary
  if (points.length === 0 && finalMetric !== undefined && Number.isFinite(finalMetric)) {
    points.push({ time: trainSeconds, epoch: epochs, step: steps, metric: finalMetric })
  }
  return points
}

/** The simulated network of a run, as text. */
export function networkOf(config: RunConfig): string | undefined {
  const network = config.options.network ?? config.options.shape
  if (network === undefined || network === null) return undefined
  return typeof network === 'string' ? network : JSON.stringify(network)
}

function ranksPerHost({ ranks, config }: RunRecord): number {
  return ranks.length === 0 ? config.workers : Math.max(...groupBy(ranks, ({ host }) => host).map(({ length }) => length))
}

/** Workers in one process report the same resident size, so each process counts once. */
function peakMemory({ ranks, summary }: RunRecord): Pick<RunRow, 'peakBytesPerHost' | 'peakBytesPerProcess'> {
  const peakOf = (workers: readonly RankRecord[]): number => Math.max(0, ...workers.map(({ peakRssBytes }) => peakRssBytes))
  const processesByHost = groupBy(ranks, ({ host }) => host).map((workers) => groupBy(workers, ({ pid }) => pid).map(peakOf))
  return {
    peakBytesPerHost: Math.max(0, ...processesByHost.map(sumOf)) || summary.peakRssBytes,
    peakBytesPerProcess: Math.max(0, ...processesByHost.flat()) || summary.peakRssBytes,
  }
}

/** The phases for starting, evaluating and saving a run. Their traffic does not depend on the system, so the totals exclude it. */
const besideLearning: ReadonlySet<string> = new Set(['start', 'evaluate', 'assemble', 'checkpoint'])

/** The most that one worker sends or receives for training. */
export function busiestTraffic({ traffic }: RunRecord, unit: 'bytes' | 'messages'): number {
  const links = traffic.links.filter(({ phase }) => !besideLearning.has(phase))
  const ends = [...groupBy(links, ({ from }) => from), ...groupBy(links, ({ to }) => to)]
  return ends.reduce((most, own) => Math.max(most, sumOf(own.map((link) => link[unit]))), 0)
}

/**
 * Bytes are counted at the sender, and consecutive ranks share a process. The totals cover only training, while `phases` covers everything.
 */
function trafficOf(record: RunRecord) {
  const { config, traffic } = record
  const steps = Math.max(1, record.summary.steps - (record.summary.resumedAt ?? 0))
  const perWorkerStep = 1 / (steps * Math.max(1, config.workers))
  const processOf = (rank: number) => Math.floor(rank / Math.max(1, config.threadsPerProcess))
  const phaseBytes = new Map<string, number>()
  let [bytes, between, messages] = [0, 0, 0]
  for (const link of traffic.links) {
    phaseBytes.set(link.phase, (phaseBytes.get(link.phase) ?? 0) + link.bytes)
    if (besideLearning.has(link.phase)) continue
    bytes += link.bytes
    messages += link.messages
    if (processOf(link.from) !== processOf(link.to)) between += link.bytes
  }
  const names = [...new Set([...phaseBytes.keys(), ...Object.keys(traffic.phases)])].sort()
  const phases = names.map((phase) => ({
    phase,
    bytes: (phaseBytes.get(phase) ?? 0) * perWorkerStep,
    rounds: (traffic.phases[phase]?.rounds ?? 0) * perWorkerStep,
    waitSeconds: (traffic.phases[phase]?.waitSeconds ?? 0) * perWorkerStep,
  }))
  return {
    bytesPerStep: bytes / steps,
    bytesBetweenProcesses: between / steps,
    messagesPerStep: messages / steps,
    bytesPerWorkerStep: bytes * perWorkerStep,
    busiestWorkerBytes: busiestTraffic(record, 'bytes') / steps,
    roundsPerWorkerStep: phases.reduce((sum, { phase, rounds }) => sum + (besideLearning.has(phase) ? 0 : rounds), 0),
    phases,
  }
}

function sharesOf(record: RunRecord): { communicateShare: number; waitShare: number; ranks: RankShare[] } {
  const ranks = record.ranks.map((rank) => {
    const whole = Math.max(rank.trainSeconds, rank.computeSeconds + rank.communicateSeconds + rank.waitSeconds)
    const share = (seconds: number) => (whole > 0 ? seconds / whole : 0)
    const exchange = (seconds: number) => (record.config.workers === 1 ? 0 : share(seconds))
    const [compute, communicate, wait] = [share(rank.computeSeconds), exchange(rank.communicateSeconds), exchange(rank.waitSeconds)]
    const rest = Math.max(0, 1 - compute - communicate - wait)
    return { rank: rank.rank, host: rank.host, steps: rank.steps, compute, communicate, wait, rest }
  })
  const average = (key: 'communicate' | 'wait') => mean(ranks.map((rank) => rank[key]))
  return { communicateShare: average('communicate'), waitShare: average('wait'), ranks }
}
