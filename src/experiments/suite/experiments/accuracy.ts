/** Experiments on what distribution does to the score. */
import { groupBy } from '../../../base/group-by.ts'
import { formatMetric, formatPercent, isShareMetric, joinWords } from '../../../base/text/format.ts'
import type { PartitionSpec } from '../../../engine/job/job.ts'
import { race, raceEntry, runsOf, type Standing, standingColumns, timeOf, wholeRuns } from '../../compare/answers/standing.ts'
import { entry, tableOf } from '../../publish/section.ts'
import { tableGroup } from '../entries.ts'
import { type Experiment, needed, pointOf, type Results, scoreRange, systemLines } from './experiment.ts'

const trees = { 'rf-dist': 'forest/covtype', 'gbt-hist': 'gbt/friedman' }
const scoreOf = ({ cell }: Standing): number => needed(cell.score).median

function treeRuns(results: Results) {
  return Object.entries(trees).flatMap(([system, workload]) => {
    const [one, ...others] = results
      .standings(tableGroup, workload)
      .filter(({ cell }) => cell.system === system)
      .map(wholeRuns)
    return one?.cell.workers === 1 ? [one, ...others].map((each) => ({ ...each, one })) : []
  })
}

export const ensembles: Experiment = {
  id: 'ensembles',
  statement: 'Trees train in parallel without losing accuracy.',
  surveys: ['principles'],
  method:
    'These are the runs of rf-dist and gbt-hist in the table. The statement is confirmed if two threads lose at most half a point of accuracy against one worker, or 0.5 % of the RMSE. It says nothing about speed, so the times decide nothing.',
  basis: 'counted',
  borrows: ({ group, workload, fabric }) => group === tableGroup && fabric === 'threads' && Object.values(trees).includes(workload),
  views(results) {
    const all = treeRuns(results)
    const { label, time, low, high, score } = standingColumns('measured')
    const about = { name: 'ensembles', title: 'Forests and boosting', caption: 'The times are those of whole runs.', runs: runsOf(all) }
    const table = tableOf(about, all, [
      ...[label, time, low, high],
      { title: 'Speed-up', unit: '', basis: 'measured', read: (each) => raceEntry(race(each, each.one)) },
      score,
    ])
    const lines = groupBy(all, ({ cell }) => cell.system).map((alike) => ({
      ...{ name: alike[0].cell.system, basis: 'measured' as const },
      points: alike.filter(({ cell }) => cell.fabric === 'threads').map((each) => [each.cell.workers, timeOf(each).value] as const),
    }))
    return { tables: [table], figures: [{ ...about, x: { label: 'threads' }, y: { label: 'train time (s)' }, lines }] }
  },
  judge(results) {
    const found = Object.keys(trees).map((system) => {
      const two = needed(treeRuns(results).find(({ cell }) => cell.system === system && cell.workers === 2 && cell.fabric === 'threads'))
      const { metricName, better } = two.of
      const loss = ((better === 'higher' ? 1 : -1) * (scoreOf(two.one) - scoreOf(two))) / (isShareMetric(metricName) ? 1 : scoreOf(two.one))
      const scores = [two, two.one].map((each) => formatMetric(metricName, scoreOf(each))).join(' against ')
      return { truth: loss <= 0.005, text: `${system} has an ${metricName} of ${scores}` }
    })
    return {
      truths: found.map(({ truth }) => truth),
      sentence: `On two threads against one worker, ${joinWords(found.map(({ text }) => text))}`,
    }
  },
}

const partitions: Readonly<Record<string, PartitionSpec>> = {
  iid: { kind: 'iid' },
  'dirichlet:0.3': { kind: 'dirichlet', alpha: 0.3 },
  'by-label': { kind: 'byLabel' },
}
const divided = ['bsp', 'local', 'fl-fedavg']

export const partition: Experiment = {
  id: 'partition',
  statement: 'How the data is divided matters.',
  surveys: ['algorithms'],
  method:
    'bsp and local on four workers, and fl-fedavg with 20 clients, train a perceptron for 25 epochs on 6,000 digits. The rows are divided at random, by a Dirichlet distribution, or by their label. The statement is confirmed if an uneven division lowers a score by more than its range over the seeds.',
  basis: 'counted',
  part: 'partition',
  isUntimed: true,
  secondsPerRun: 10,
  cases() {
    const common = { workload: 'fed/mnist', fabric: 'virtual', until: { epochs: 25 } } as const
    const several = Object.entries(partitions).flatMap(([group, kind]) =>
      divided.map((system) => ({ ...common, system, workers: 4, train: { partition: kind }, group })),
    )
    return [...several, { ...common, system: 'solo', workers: 1, group: 'none' }]
  },
  views(results) {
    const order = Object.keys(partitions)
    const alone = results.standings('partition: none')
    const all = divided.flatMap((system) =>
      order.flatMap((name) => results.standings(`partition: ${name}`).filter(({ cell }) => cell.system === system)),
    )
    const about = {
      name: 'partition',
      title: 'Even and uneven partitions',
      caption: 'The points are medians over the seeds.',
      runs: runsOf([...alone, ...all]),
    }
    const table = tableOf(
      about,
      [...alone, ...all],
      [
        { title: 'System', read: ({ cell }) => cell.system },
        { title: 'Partition', read: ({ of }) => pointOf(of) },
        standingColumns(undefined).score,
        { title: 'Range', unit: '', basis: 'counted', read: (each) => entry(each.cell.score && scoreRange(each), formatPercent) },
      ],
    )
    const lines = systemLines(all, 'counted', ({ of, cell }) => [order.indexOf(pointOf(of)), cell.score?.median ?? Number.NaN])
    return { tables: [table], figures: [{ ...about, x: { label: 'partition', names: order }, y: { label: 'accuracy' }, lines }] }
  },
  judge(results) {
    const falls = divided.map((system) => {
      const [even, ...uneven] = Object.keys(partitions).map((name) => results.find(`partition: ${name}`, { system }))
      const worst = uneven.reduce((lowest, each) => (scoreOf(each) < scoreOf(lowest) ? each : lowest))
      const points = scoreOf(even!) - scoreOf(worst)
      return { text: `${(100 * points).toFixed(1)} points for ${system}`, isClear: points > Math.max(scoreRange(even!), scoreRange(worst)) }
    })
    return {
      truths: [falls.some(({ isClear }) => isClear)],
      sentence: `With unevenly divided rows, the accuracy falls by up to ${joinWords(falls.map(({ text }) => text))}`,
    }
  },
}
