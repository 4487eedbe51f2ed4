/** Eight systems on eight simulated workers: on a fast link, on a slow one, and with a slow worker. */
import { formatFactor, formatPercent, formatSeconds } from '../../../base/text/format.ts'
import { networkProfiles } from '../../../fabric/link-costs.ts'
import { raceTable, scoreFigures } from '../../compare/answers/first-to-target.ts'
import { bySpeed, race, type Standing, timeOf, wholeRuns } from '../../compare/answers/standing.ts'
import type { CompareCase } from '../../compare/spec.ts'
import { nameOf } from '../../publish/section.ts'
import { type Experiment, needed, type Results, scoreRange } from './experiment.ts'

const systems = ['bsp', 'topk', 'ssp', 'asp', 'backup', 'dbs', 'local', 'natc']
const compressing = ['topk', 'natc']
const [fast, slow, slowed] = ['network: 1 Gbit/s', 'network: 100 Mbit/s', 'straggler']

const casesWith = (conditions: Partial<CompareCase>): CompareCase[] =>
  systems.map((system) => ({
    ...{ workload: 'lenet-5/mnist', system, fabric: 'virtual', workers: 8, until: { epochs: 2 }, reach: 0.97 },
    ...{ train: { costs: 'measured', evaluateEvery: 24 }, ...conditions },
  }))

function viewsOf(results: Results, titles: Readonly<Record<string, string>>): ReturnType<Experiment['views']> {
  const shown = Object.entries(titles).flatMap(([group, title]) => {
    const standings = results.standings(group)
    return standings.length === 0 ? [] : [[standings, nameOf(group), title] as const]
  })
  return { tables: shown.map((each) => raceTable(...each)), figures: shown.flatMap((each) => scoreFigures(...each)) }
}

const secondsText = (standing: Standing): string => formatSeconds(timeOf(standing).value)

export const network: Experiment = {
  id: 'network',
  statement: 'Traffic delays distributed learning, and compression helps.',
  surveys: ['algorithms', 'principles', 'efficiency'],
  method:
    'Eight systems train LeNet-5 for two epochs on eight simulated workers, at 1 Gbit/s and at 100 Mbit/s. The statement is confirmed if bsp reaches 97 % later on the slower link, and a system that compresses is faster than bsp there.',
  flaw: 'The verdict on compression is withdrawn, because these runs measure two defects of tutti: natc sends each message to every worker, and topk lacks momentum correction.',
  basis: 'simulated',
  part: 'network',
  secondsPerRun: 25,
  cases: () => [
    ...casesWith({ group: '1 Gbit/s', network: networkProfiles.lan }),
    ...casesWith({ group: '100 Mbit/s', network: networkProfiles['100mbit'] }),
  ],
  views: (results) => viewsOf(results, { [fast]: 'LeNet-5, 8 workers at 1 Gbit/s', [slow]: 'LeNet-5, 8 workers at 100 Mbit/s' }),
  judge(results) {
    const [onFast, onSlow] = [fast, slow].map((group) => results.find(group, { system: 'bsp' })) as [Standing, Standing]
    const best = needed(compressing.map((system) => results.find(slow, { system })).toSorted(bySpeed)[0])
    const sentence = `bsp reaches 97 % in ${secondsText(onFast)} at 1 Gbit/s and in ${secondsText(onSlow)} at 100 Mbit/s, where ${best.cell.system} with compression needs ${secondsText(best)}`
    return { truths: [results.isFaster(onFast, onSlow), results.isFaster(best, onSlow)], sentence }
  },
}

export const straggler: Experiment = {
  id: 'straggler',
  statement: 'Synchronous workers wait for a slow one; asynchronous workers are faster, but less consistent.',
  surveys: ['efficiency', 'algorithms'],
  method:
    'The runs of the experiment network at 1 Gbit/s are repeated with one worker that is three times slower. The statement is confirmed if this delays asp less than bsp on the way to 97 %, and asp scores no higher. Every worker has a fixed share of the steps, so a whole run always waits for the slow one.',
  basis: 'simulated',
  part: 'network',
  cases: () => casesWith({ network: networkProfiles.lan, faults: [{ kind: 'slow', rank: -1, afterOperations: 0, factor: 3 }] }),
  views: (results) => viewsOf(results, { [slowed]: 'LeNet-5, 1 of 8 workers is slow' }),
  judge(results) {
    const [bsp, asp] = ['bsp', 'asp'].map((system) => {
      const [even, late] = [results.find(fast, { system }), results.find(slowed, { system })]
      const [delay, whole] = [race(even, late).speedup, race(wholeRuns(even), wholeRuns(late)).speedup]
      return { delay, whole, score: needed(late.cell.score).median, range: scoreRange(late) }
    })
    const gap = Math.log(bsp!.delay / asp!.delay)
    const sentence = `With a slow worker, bsp needs ${formatFactor(bsp!.delay)} as long to reach 97 % and asp ${formatFactor(asp!.delay)}, although their whole runs take ${formatFactor(bsp!.whole)} and ${formatFactor(asp!.whole)} as long; their accuracies are ${formatPercent(bsp!.score)} and ${formatPercent(asp!.score)}`
    // A lead within the range of the seeds refutes nothing.
    const lead = asp!.score - bsp!.score
    const isNoHigher = lead > 0 && lead <= Math.max(asp!.range, bsp!.range) ? undefined : lead <= 0
    return { truths: [Math.abs(gap) > Math.log1p(results.error) ? gap > 0 : undefined, isNoHigher], sentence }
  },
}
