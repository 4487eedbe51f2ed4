/** Eight simulated workers: on a fast link, on a slow one, and with a slow worker. */
import { formatFactor, formatPercent } from '../../../base/text/format.ts'
import { raceTable, scoreFigures } from '../../compare/answers/first-to-target.ts'
import { bySpeed, race, type Standing, successOf, timeOf, timeText, wholeRuns } from '../../compare/answers/standing.ts'
import { nameOf } from '../../publish/section.ts'
import { type Experiment, isInGroup, needed, type Results, scoreRange, some } from './experiment.ts'
import { compressing, fast, linkCases, slow, slowed, standingsIn, stragglerCases } from './network-runs.ts'

function viewsOf(results: Results, titles: Readonly<Record<string, string>>): ReturnType<Experiment['views']> {
  const shown = Object.entries(titles).flatMap(([group, title]) => {
    const standings = standingsIn(results, group)
    return standings.length === 0 ? [] : [[standings, nameOf(group), title] as const]
  })
  return { tables: shown.map((each) => raceTable(...each)), figures: shown.flatMap((each) => scoreFigures(...each)) }
}

const find = (results: Results, group: string, system: string): Standing =>
  needed(standingsIn(results, group).find(({ cell }) => cell.system === system))

const secondsText = (standing: Standing): string => timeText(timeOf(standing).value)

const aloneText = (results: Results): string =>
  results.differences.lacksOneWorker ? '' : `; one worker needs ${secondsText(find(results, slow, 'solo'))}`

const networkRule =
  'The statement is confirmed if bsp reaches 97 % later on the slower link, and a system that compresses is faster than bsp there, both by the margin of a fifth.'

export const network: Experiment = {
  id: 'network',
  statement: 'Traffic delays distributed learning, and compression helps.',
  surveys: ['algorithms', 'principles', 'efficiency'],
  method: `All compressors and six other systems train LeNet-5 for at most two epochs on eight simulated workers, at 1 Gbit/s and at 100 Mbit/s, beside one worker. A synchronous system learns the same on every link, so it trains only on the slower one, and a short run gives the time of its steps on the other. ${networkRule}`,
  basis: 'simulated',
  part: 'network',
  secondsPerRun: 30,
  cases: linkCases,
  views: (results) => viewsOf(results, { [fast]: 'LeNet-5, 8 workers at 1 Gbit/s', [slow]: 'LeNet-5, 8 workers at 100 Mbit/s' }),
  judge(results) {
    const [onFast, onSlow] = [find(results, fast, 'bsp'), find(results, slow, 'bsp')]
    const tested = results.differences.compressors ?? compressing
    const compressed = tested.map((system) => find(results, slow, system)).toSorted(bySpeed)
    const helps = compressed.map((each) => results.isFaster(each, onSlow))
    const reaching = compressed.filter((each) => successOf(each) > 0.5)
    const fastest = reaching.slice(0, 1).map((each) => `, and ${each.cell.system} needs ${secondsText(each)}`)
    const times = `${reaching.length} of ${compressed.length} systems reach it${fastest.join('')}`
    const sentence = `bsp reaches 97 % in ${secondsText(onFast)} at 1 Gbit/s and in ${secondsText(onSlow)} at 100 Mbit/s; with compression there, ${times}${aloneText(results)}`
    return { truths: [results.isFaster(onFast, onSlow), some(helps)], sentence }
  },
}

const stragglerMethod =
  'Eight systems of the experiment network run again at 1 Gbit/s, with one worker that is three times slower. The statement is confirmed if this delays bsp on the way to 97 %, and asp gets there sooner, both by the margin of a fifth. The final accuracy of asp must also be lower, by more than the range of the seeds.'

function delayOf(results: Results, system: string) {
  const [even, late] = [find(results, fast, system), find(results, slowed, system)]
  const [delay, whole] = [race(even, late), race(wholeRuns(even), wholeRuns(late))].map(({ speedup }) => formatFactor(speedup))
  return { even, late, delay, whole, score: needed(late.cell.score).median }
}

export const straggler: Experiment = {
  id: 'straggler',
  statement: 'Synchronous workers wait for a slow one; asynchronous workers are faster, but less consistent.',
  surveys: ['efficiency', 'algorithms'],
  method: stragglerMethod,
  basis: 'simulated',
  part: 'network',
  borrows: ({ group }) => isInGroup(group, 'network'),
  cases: stragglerCases,
  views: (results) => viewsOf(results, { [slowed]: 'LeNet-5, 1 of 8 workers is slow' }),
  judge(results) {
    const [bsp, asp] = [delayOf(results, 'bsp'), delayOf(results, 'asp')]
    const scoresDiffer = Math.abs(bsp.score - asp.score) > Math.max(scoreRange(bsp.late), scoreRange(asp.late))
    const clauses = [
      `With a slow worker, bsp needs ${bsp.delay} as long to reach 97 % and asp ${asp.delay}, which is ${secondsText(bsp.late)} and ${secondsText(asp.late)}`,
      `their whole runs take ${bsp.whole} and ${asp.whole} as long`,
      `their accuracies of ${formatPercent(bsp.score)} and ${formatPercent(asp.score)} differ by ${scoresDiffer ? 'more' : 'no more'} than the seeds do`,
    ]
    return {
      truths: [
        results.isFaster(bsp.even, bsp.late),
        results.isFaster(asp.late, bsp.late),
        scoresDiffer ? asp.score < bsp.score : undefined,
      ],
      sentence: `${clauses.join('; ')}${aloneText(results)}`,
    }
  },
}
