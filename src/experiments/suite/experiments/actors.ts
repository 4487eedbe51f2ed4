import { groupBy } from '../../../base/group-by.ts'
import { formatCount, formatFactor, formatShare, joinWords } from '../../../base/text/format.ts'
import { race, raceEntry, runsOf, type Standing, standingColumns, successOf, timeOf } from '../../compare/answers/standing.ts'
import { entry, tableOf } from '../../publish/section.ts'
import { type Experiment, needed, type Results, systemLines, unanimous } from './experiment.ts'

/** The workers of each system that do not act. */
const learners: Readonly<Record<string, number>> = { 'rl-a3c': 0, 'rl-impala': 1, 'rl-apex': 1 }
/** The agents that a user would run on one worker. */
const alone = ['rl-ppo', 'rl-dqn']
const counts = [1, 2, 8]

const actorsOf = ({ cell }: Standing): number => cell.workers - (learners[cell.system] ?? 0)

const withBaselines = (results: Results) =>
  groupBy(results.standings('actors'), ({ cell }) => cell.system).flatMap((alike) =>
    alike.map((each) => ({ ...each, one: alike[0], found: race(each, alike[0], { error: results.error }) })),
  )

export const actors: Experiment = {
  id: 'actors',
  statement: 'More actors learn sooner.',
  surveys: ['algorithms'],
  method:
    'A3C, IMPALA and Ape-X solve CartPole with 1, 2 and 8 simulated actors, whose environments take 1 ms for a step. The statement is confirmed if, for all three, the interval of the speed-up of eight actors over ten seeds lies above 1, and they solve it no less often.',
  basis: 'simulated',
  part: 'actors',
  isUntimed: true,
  numSeeds: 10,
  secondsPerRun: 7,
  cases() {
    const common = { workload: 'rl/cart-pole', fabric: 'virtual', systemOptions: { stepMs: 1 } } as const
    return [
      ...Object.entries(learners).flatMap(([system, others]) => counts.map((count) => ({ ...common, system, workers: count + others }))),
      ...alone.map((system) => ({ ...common, system, workers: 1 })),
    ]
  },
  views(results) {
    const all = withBaselines(results)
    const { reached, time, low, high } = standingColumns('simulated', 'to target')
    const caption = 'The times are interquartile means, with their 95 % intervals.'
    const about = { name: 'actors', title: 'Time to solve CartPole', caption, runs: runsOf(all) }
    const table = tableOf(about, all, [
      { title: 'System', read: ({ cell }) => cell.system },
      { title: 'Actors', unit: '', read: (each) => entry(actorsOf(each), formatCount) },
      ...[reached, time, low, high],
      { title: 'Speed-up', unit: '', basis: 'simulated', read: (each) => (actorsOf(each) > 1 ? raceEntry(each.found) : undefined) },
    ])
    const lines = systemLines(all, 'simulated', (each) => [actorsOf(each), timeOf(each).value])
    return {
      tables: [table],
      figures: [{ ...about, x: { label: 'actors', isLog: true }, y: { label: 'train time (s)', isLog: true }, lines }],
    }
  },
  judge(results) {
    const all = withBaselines(results)
    const most = Object.keys(learners).map((system) =>
      needed(all.find((each) => each.cell.system === system && actorsOf(each) === counts.at(-1))),
    )
    const misses = (each: Standing): string =>
      successOf(each) < 1 ? ` (which solves it in only ${formatShare(successOf(each))} of its runs)` : ''
    const factors = joinWords(most.map((each) => `${formatFactor(each.found.speedup)} with ${each.cell.system}${misses(each)}`))
    return {
      truths: [unanimous(most.map((each) => results.isFaster(each, each.one)))],
      sentence: `Against one actor, eight solve CartPole this many times as fast: ${factors}`,
    }
  },
}
