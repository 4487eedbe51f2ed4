/** The training time of a job with two workers, against one. */
import { type BenchContext, type BenchRow, mean, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { coreLatency } from './core-latency.ts'
import { freshRun } from './fresh-run.ts'

const [threads, mpi, apart] = ['2 threads', '2 MPI processes', '2 independent processes']
const fastestRounds = ', fastest rounds'

export async function secondWorker({ dir, quick, rounds = quick ? 1 : 5 }: BenchContext, name: string, flags: string): Promise<BenchRow[]> {
  const seconds = async (workers: string): Promise<number> => (await freshRun(dir, `${flags} --workers ${workers}`)).trainSeconds
  const side = (title: string, measure: () => Promise<number>) => ({ title, measure, times: [] as number[] })
  const one = side('one worker', () => seconds('1'))
  const profile = { queued: [] as number[], exchanging: [] as number[], latency: [] as number[] }
  const onThreads = side(threads, async () => {
    const run = await freshRun(dir, `${flags} --workers 2`)
    profile.queued.push(run.queuedShare)
    profile.exchanging.push(run.communicateShare + run.waitShare)
    profile.latency.push(await coreLatency())
    return run.trainSeconds
  })
  // These processes finish two jobs, so one job takes half of their time.
  const limit = side(apart, async () => mean(await Promise.all([seconds('1'), seconds('1')])) / 2)
  const sides = [onThreads, one, side(mpi, () => seconds('2 --fabric mpi')), limit]
  for (let round = 0; round < rounds; round++)
    for (const { times, measure } of round % 2 === 0 ? sides : sides.toReversed()) times.push(await measure())

  const speedUp = ({ title, times }: typeof one): BenchRow => {
    const ratios = times.map((time, round) => one.times[round]! / time)
    const values = { ours: median(times), peer: median(one.times), ratio: median(ratios), spread: relativeSpread(ratios) }
    return { case: `${name}: ${title}`, unit: 's', peerName: one.title, ...values }
  }
  // Other guests of the host only ever add time, so the fastest rounds come closest to a machine of one's own.
  const fastest = ({ title, times }: typeof one): BenchRow => {
    const [ours, peer] = [Math.min(...times), Math.min(...one.times)]
    return { case: `${name}: ${title}${fastestRounds}`, unit: 's', ours, peer, peerName: one.title, ratio: peer / ours, spread: 0 }
  }
  // By Amdahl's law, two workers take 1 + s times the time of a perfect division, where s is the serial share.
  const serialShare = Math.max(0, median(onThreads.times) / median(limit.times) - 1)
  return [
    ...sides.filter((each) => each !== one).flatMap((each) => [speedUp(each), fastest(each)]),
    figure(`${name}: serial share`, '%', 100 * serialShare),
    figure(`${name}: without a core`, '%', 100 * median(profile.queued)),
    figure(`${name}: exchanging or waiting`, '%', 100 * median(profile.exchanging)),
    figure(`${name}: from core to core`, 'ns', median(profile.latency)),
  ]
}

/** Where two MPI processes lose time. One run is enough, because the shares do not compare runs with each other. */
export async function mpiLosses({ dir }: BenchContext, name: string, flags: string): Promise<BenchRow[]> {
  const { queuedShare, communicateShare, waitShare } = await freshRun(dir, `${flags} --workers 2 --fabric mpi`)
  const shares = { 'without a core': queuedShare, exchanging: communicateShare, waiting: waitShare }
  return Object.entries(shares).map(([title, share]) => figure(`${name}: ${title} on MPI`, '%', 100 * share))
}

/** The geometric means of the speed-ups. */
export function meanSpeedUps(rows: readonly BenchRow[]): BenchRow[] {
  const titles = [threads, mpi, apart].flatMap((title) => [title, title + fastestRounds])
  return titles.flatMap((title) => {
    const logs = rows.filter((row) => row.case.endsWith(`: ${title}`)).map(({ ratio }) => Math.log(ratio!))
    return logs.length > 1 ? figure(`geometric mean of ${logs.length} jobs: ${title}`, 'speed-up', Math.exp(mean(logs))) : []
  })
}

/** A row without a baseline. */
export function figure(name: string, unit: string, ours: number): BenchRow {
  return { case: name, unit, ours, peer: null, peerName: '', ratio: null, spread: 0 }
}
