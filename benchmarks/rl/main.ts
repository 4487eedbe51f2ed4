import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { Baseline } from './baseline.ts'
import { a2c, dqn, forScore, games, minAtar, type Outcome, ppo, sac, seeds, type Settings, untilSolved } from './cases.ts'
import { estimate, intervalText } from './estimate.ts'
import { trainOurs } from './ours.ts'

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = '1 each'

/** `steps` is the length of a timed run. The cases with `solves` also measure the steps and the time to the threshold. */
const cases = [
  { name: 'PPO, CartPole', settings: ppo, steps: 30_720, solves: true },
  { name: 'DQN, CartPole', settings: dqn, steps: 30_000, solves: false },
  { name: 'A2C, CartPole', settings: a2c, steps: 30_000, solves: true },
  { name: 'SAC, Pendulum', settings: sac, steps: 450, solves: false },
  { name: 'DQN, MinAtar', settings: minAtar('breakout'), steps: 4500, solves: false },
] as const

async function inTurn<Item, Result>(items: readonly Item[], each: (item: Item) => Promise<Result>): Promise<Result[]> {
  const results: Result[] = []
  for (const item of items) results.push(await each(item))
  return results
}

/** The steps per second of tutti and of each baseline, in each round. The order of the sides is reversed in every second round. */
async function ratesOf(settings: Settings, steps: number, baselines: readonly Baseline[], rounds: number): Promise<number[][]> {
  const sides = [trainOurs, ...baselines.map((baseline) => baseline.train.bind(baseline))].map((train) => ({
    train,
    rates: [] as number[],
  }))
  for (let round = 0; round < rounds; round++)
    for (const { train, rates } of round % 2 === 0 ? sides : sides.toReversed()) {
      const outcome = await train(settings, { steps, seed: round + 1 })
      rates.push(outcome.steps / outcome.seconds)
    }
  return sides.map(({ rates }) => rates)
}

async function* compare(context: BenchContext, each: (typeof cases)[number], baselines: readonly Baseline[]): AsyncGenerator<BenchRow> {
  const { name, settings, steps, solves } = each
  const [ourRates = [], ...theirRates] = await ratesOf(settings, context.quick ? steps / 3 : steps, baselines, context.rounds ?? 3)
  const rate = median(ourRates)
  if (baselines.length === 0) yield { case: name, unit: 'steps/s', ours: rate, peer: null, peerName: 'PyTorch', ratio: null, spread: 0 }
  for (const [b, { name: peerName }] of baselines.entries()) {
    const rates = theirRates[b] ?? []
    const ratios = rates.map((theirs, round) => (ourRates[round] as number) / theirs)
    yield { case: name, unit: 'steps/s', ours: rate, peer: median(rates), peerName, ratio: median(ratios), spread: relativeSpread(ratios) }
  }
  if (!solves || context.quick || baselines.length === 0) return
  const summary = (runs: readonly Omit<Outcome, 'seconds'>[]) => {
    const needed = estimate(runs.map((run) => run.steps))
    const solved = runs.filter(({ score }) => (score ?? 0) >= 475).length
    return { steps: needed.value, note: `${intervalText(needed)}, ${solved} of ${runs.length} solved` }
  }
  const ours = summary(await inTurn(seeds, (seed) => trainOurs(settings, untilSolved(seed))))
  for (const [b, baseline] of baselines.entries()) {
    const theirs = summary(await inTurn(seeds, (seed) => baseline.learn(settings, untilSolved(seed))))
    const row = (unit: string, own: number, peer: number): BenchRow => {
      return { case: `${name}, to a return of 475`, unit, ours: own, peer, peerName: baseline.name, ratio: peer / own, spread: 0 }
    }
    yield { ...row('steps', ours.steps, theirs.steps), note: `ours ${ours.note}; theirs ${theirs.note}` }
    yield row('s', ours.steps / rate, theirs.steps / median(theirRates[b] ?? []))
  }
}

async function compareScores(game: (typeof games)[number], reference: Baseline): Promise<BenchRow> {
  const [settings, trials] = [minAtar(game), seeds.slice(0, 3).map(forScore)]
  const scoreOf = (runs: readonly Pick<Outcome, 'score'>[]) => estimate(runs.map(({ score }) => score ?? 0))
  const ours = scoreOf(await inTurn(trials, (trial) => trainOurs(settings, trial)))
  const theirs = scoreOf(await inTurn(trials, (trial) => reference.learn(settings, trial)))
  const place = ours.value < theirs.low ? 'below' : ours.value > theirs.high ? 'above' : 'within'
  return {
    case: `DQN, MinAtar ${game}`,
    unit: 'return',
    ours: ours.value,
    peer: theirs.value,
    peerName: reference.name,
    ratio: ours.value / theirs.value,
    spread: 0,
    note: `${place} their interval of ${intervalText(theirs)}; ours ${intervalText(ours)}`,
  }
}

/** Measures scores on MinAtar, the speed of whole training loops, and the steps and time to solve CartPole. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const started = await inTurn(['plain', 'sb3'] as const, (library) => Baseline.start(library, context))
  const baselines = started.filter((each) => each instanceof Baseline)
  try {
    for (const each of started)
      if (each instanceof Baseline) seen = { ...seen, ...each.versions }
      else context.log(`rl: ${each.missing}`)
    const [reference] = started
    if (!context.quick && reference instanceof Baseline)
      for (const game of games) {
        context.log(`rl: scores on MinAtar ${game}`)
        yield context.kept.find((row) => row.case === `DQN, MinAtar ${game}`) ?? (await compareScores(game, reference))
      }
    for (const each of cases) {
      context.log(`rl: ${each.name}`)
      yield* compare(context, each, baselines)
    }
  } finally {
    for (const baseline of baselines) await baseline[Symbol.asyncDispose]()
  }
}
