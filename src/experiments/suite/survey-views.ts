/** The four tables of the survey of distributed algorithms, and the four figures of the survey of principles, from our runs. */
import { groupBy } from '../../base/group-by.ts'
import { formatCount } from '../../base/text/format.ts'
import type { RunRow } from '../../engine/records/summary.ts'
import { networkProfiles } from '../../fabric/link-costs.ts'
import { runsOf, timeOf } from '../compare/answers/standing.ts'
import { shownRun } from '../compare/report/view.ts'
import { secondsPerEpoch } from '../compare/verdict/case.ts'
import { type Figure, nameOf, type Section, tableOf } from '../publish/section.ts'
import { tableGroup } from './entries.ts'
import type { Experiment, Results } from './experiments/experiment.ts'
import { systemColumns, type SystemRow, systemRows } from './system-tables.ts'

const surveyTables: Readonly<Record<string, (row: SystemRow) => boolean>> = {
  Classification: ({ system, of }) =>
    ['boosting', 'svm', 'ensembles', 'linear', 'bayes'].includes(system.family) && of.metricName === 'accuracy',
  Clustering: ({ system }) => system.family === 'clustering',
  'Deep learning': ({ system }) => ['data-parallel', 'pipeline', 'model-parallel'].includes(system.family),
  'Reinforcement learning': ({ system }) => system.family === 'reinforcement',
}

/** The runs that only the figures of the survey need. */
export const surveyRuns: Pick<Experiment, 'id' | 'part' | 'cases' | 'numSeeds' | 'secondsPerRun' | 'isUntimed'> = {
  id: 'surveys',
  part: 'surveys',
  secondsPerRun: 5,
  cases: () =>
    [1, 2, 4, 8].flatMap((workers) => [
      { workload: 'similar/profiles', system: 'rec-cosine-mr', fabric: 'virtual', workers, network: networkProfiles.lan },
      { workload: 'ols/linear', system: 'lin-ols', fabric: 'virtual', workers, rows: 100_000 },
    ]),
}

export function surveysSection(results: Results): Section {
  const all = systemRows(results).filter(({ cell, baseline }) => cell.fabric === 'threads' && (cell.workers > 1 || baseline))
  const { system, paper, workload, workers, reached, time, speedup, score, bytes } = systemColumns
  const tables = Object.entries(surveyTables).map(([title, belongs]) => {
    const rows = all.filter(belongs).toSorted((a, b) => a.system.reference.year - b.system.reference.year || a.order - b.order)
    const about = {
      name: nameOf('survey', title),
      title,
      caption: 'The speed-up refers to the baseline of the workload.',
      runs: runsOf(rows),
    }
    return tableOf(about, rows, [system, paper, workload, workers, reached, time, speedup, score, bytes])
  })
  return {
    name: 'surveys',
    title: 'The tables and figures of the surveys',
    sentences: ['The surveys list papers in four tables, and sketch four figures without measurements. Here they are with our numbers.'],
    tables,
    figures: [workerTimes, partLosses, resnetEpochs, recommenderNodes].flatMap((figure) => figure(results) ?? []),
  }
}

function twoThreads(results: Results, workload: string): RunRow | undefined {
  const found = results
    .standings(tableGroup, workload)
    .find(({ cell }) => cell.workers === 2 && cell.fabric === 'threads' && cell.done.length > 0)
  return found && shownRun(found.cell)
}

function workerTimes(results: Results): Figure | undefined {
  const run = twoThreads(results, 'forest/covtype')
  if (!run) return undefined
  const points = run.ranks.map(({ rank, compute, communicate }) => [rank, (compute + communicate) * run.trainSeconds] as const)
  return {
    ...{ name: 'survey-worker-times', title: 'Each worker beside the total', runs: [run], isScatter: true, guide: run.trainSeconds },
    caption: 'A random forest on covtype. The dashed line is the whole run, which lasts at least as long as its slowest worker.',
    x: { label: 'worker', names: run.ranks.map(({ rank }) => `rank ${rank}`) },
    y: { label: 'time without waiting (s)', hasZero: true },
    lines: [{ name: 'rf-dist', basis: 'measured', points }],
  }
}

/** Each worker sums over its rows, so the loss of the model must not depend on their number. */
function partLosses(results: Results): Figure | undefined {
  const cells = results.casesOf('surveys', 'ols/linear').flatMap((of) => of.cells.filter(({ finalMetric }) => finalMetric))
  if (cells.length === 0) return undefined
  return {
    ...{ name: 'survey-part-losses', title: 'The parts add up to the whole', runs: cells.flatMap(({ runs }) => runs) },
    caption: 'Least squares. Each worker sums over its own rows, and the loss that follows from these sums is that of one worker.',
    x: { label: 'parts', isLog: true },
    y: { label: cells[0]!.runs[0]!.metricName, hasZero: true },
    lines: [
      { name: 'lin-ols', basis: 'counted', points: cells.map(({ workers, finalMetric }) => [workers, finalMetric!.median] as const) },
    ],
  }
}

function resnetEpochs(results: Results): Figure | undefined {
  const [one, ...others] = results.standings('scaling: replicas').filter(({ cell }) => cell.done.length > 0)
  if (!one) return undefined
  return {
    ...{ name: 'survey-resnet', title: 'ResNet-20 against workers', runs: runsOf([one, ...others]) },
    caption: `The time for ${formatCount(one.of.rows)} images, with 32 for each worker in a step.`,
    x: { label: 'workers', isLog: true },
    y: { label: 'time of an epoch (s)', isLog: true },
    lines: groupBy(others, ({ cell }) => cell.system).map((alike) => ({
      ...{ name: alike[0].cell.system, basis: 'simulated' },
      points: [one, ...alike].map(({ cell }) => [cell.workers, secondsPerEpoch(cell.done[0]!)] as const),
    })),
  }
}

function recommenderNodes(results: Results): Figure | undefined {
  const all = results.standings('surveys', 'similar/profiles')
  if (all.length === 0) return undefined
  return {
    ...{ name: 'survey-recommender', title: 'A recommender against hosts', runs: runsOf(all) },
    caption: 'The similarities of 5,000 profiles, by MapReduce.',
    x: { label: 'hosts' },
    y: { label: 'train time (s)', hasZero: true },
    lines: [{ name: 'rec-cosine-mr', basis: 'simulated', points: all.map((each) => [each.cell.workers, timeOf(each).value] as const) }],
  }
}
