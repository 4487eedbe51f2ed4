/** Starts the workers that measure the hosts (probe-rank.ts), and combines their findings. */
import { existsSync } from 'node:fs'
import { throwIfAborted } from '../../base/abort.ts'
import { bundledFault } from '../../base/bundled.ts'
import { errorFromJSON } from '../../base/errors.ts'
import { groupBy } from '../../base/group-by.ts'
import { present } from '../../base/present.ts'
import { mean, median } from '../../base/statistics.ts'
import { sumOf } from '../../base/sums.ts'
import type { TrainJob } from '../../engine/job/job.ts'
import { pick } from '../../engine/records/pick.ts'
import type { FabricName } from '../../fabric/launch.ts'
import { launch } from '../../fabric/launchers/index.ts'
import type { Spread } from '../launch/spread.ts'
import type { SpreadOptions } from '../options/spec.ts'
import { type Piece, sampleLayout, samplePiece } from './piece-costs.ts'
import type { Findings, ProbeJob, Turns } from './probe-rank.ts'

export interface MeasuredHost {
  readonly name: string
  readonly ranks: readonly number[]
  /** The memory that is left after its workers have started. */
  readonly freeBytes: number
  /** Its time for a computation, divided by that of the fastest hosts. */
  readonly slowness: number
}

/** The times of computations are those of the fastest hosts. */
export interface Cluster extends Pick<Findings, 'curves' | 'overlap'> {
  readonly hosts: readonly MeasuredHost[]
  readonly secondsPerElement: Readonly<Record<'update' | 'add', number>>
  readonly timed: ReadonlyMap<Piece, number>
}

/** Equal hosts can differ by this factor in a short measurement. */
const noise = 1.3

/**
 * @param chooseTurns - Selects the subgraphs to time, when everything else is known. The most important ones come first.
 * @throws as a run whose workers fail
 */
export async function measureHosts(
  training: TrainJob,
  spread: Spread,
  chooseTurns: (cluster: Cluster) => Promise<Turns>,
  { timeoutMs, network, signal }: Pick<SpreadOptions, 'timeoutMs' | 'network'> & { readonly signal?: AbortSignal | undefined },
): Promise<Cluster> {
  const module = new URL('./probe-rank.js', import.meta.url)
  if (!existsSync(module)) throw bundledFault('run/plan/probe-rank.js')
  const job = { ...pick(training, 'optimizer', 'driverPlan', 'intraOpThreads'), layout: sampleLayout(), sample: samplePiece() }
  const findings: Findings[] = []
  let onComplete: () => void
  const turns = new Promise<void>((resolve) => (onComplete = resolve)).then(() => chooseTurns(clusterOf(findings, job, spread)))
  const { results, error } = await launch<ProbeJob, number[][]>({
    ...pick(spread, 'workers', 'threadsPerProcess'),
    ...spread.access,
    ...present({ timeoutMs, signal, stopAtOnce: signal, shape: network, hosts: spread.hosts.length > 0 ? spread.hosts : undefined }),
    fabric: spread.fabric as FabricName,
    module,
    job,
    answerRank(question) {
      findings[(question as Findings).rank] = question as Findings
      if (Object.keys(findings).length === spread.workers) onComplete()
      return turns
    },
  })
  throwIfAborted(signal)
  if (error) throw errorFromJSON(error)

  const cluster = clusterOf(findings, job, spread)
  const timed = new Map(cluster.timed)
  for (const [turn, pieces] of (await turns).entries()) {
    const finishers = findings.filter(({ rank }) => results[rank]![turn])
    if (finishers.length === 0) break
    for (const [at, piece] of pieces.entries()) {
      const samples = median(finishers.map(({ rank }) => results[rank]![turn]![at]!))
      timed.set(piece, samples * timed.get(job.sample)!)
    }
  }
  return { ...cluster, timed }
}

function clusterOf(findings: readonly Findings[], { layout, sample }: ProbeJob, { shares, threadsPerProcess }: Spread): Cluster {
  const byHost = groupBy(findings, ({ host }) => host)
  const times = byHost.map((workers) => mean(workers.map(({ sustainedSeconds }) => sustainedSeconds)))
  const fast = times.filter((seconds) => seconds < noise * Math.min(...times))
  const names = shares?.flatMap(({ name, slots }) => Array.from({ length: slots }, () => name))
  const hosts = byHost.map((workers, at): MeasuredHost => {
    const idleBytes = sumOf(workers.map((worker) => worker.idleBytes)) / threadsPerProcess
    return {
      name: names?.[workers[0].rank] ?? workers[0].hostname,
      ranks: workers.map(({ rank }) => rank),
      freeBytes: Math.max(0, Math.min(...workers.flatMap(({ freeBytes, totalBytes }) => [freeBytes, totalBytes - idleBytes]))),
      slowness: fast.includes(times[at]!) ? 1 : times[at]! / mean(fast),
    }
  })
  const perElement = (pass: 'update' | 'add'): number => (mean(fast) * median(findings.map(({ passes }) => passes[pass]))) / layout.length
  const secondsPerElement = { update: perElement('update'), add: perElement('add') }
  return { ...pick(findings[0]!, 'curves', 'overlap'), hosts, secondsPerElement, timed: new Map([[sample, mean(fast)]]) }
}
