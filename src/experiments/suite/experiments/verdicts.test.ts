/** Judges invented runs of the real cases. */
import { expect, it } from 'vitest'
import { syntheticRecord } from '../../../../tests/compare/synthetic-record.ts'
import { present } from '../../../base/present.ts'
import { type RunRow, summarizeRun } from '../../../engine/records/summary.ts'
import { timeOf } from '../../compare/answers/standing.ts'
import type { CompareCase } from '../../compare/spec.ts'
import { groupCases } from '../../compare/verdict/case.ts'
import { casesOf } from '../parts.ts'
import { type Experiment, Results } from './experiment.ts'
import { network, straggler } from './network.ts'
import { fast, slow, standingsIn } from './network-runs.ts'
import { scaling } from './scaling.ts'
import { tolerance } from './simulator.ts'

const template = summarizeRun(syntheticRecord({ paradigm: 'virtual' }))

type Quantity = (one: CompareCase) => number

/** Every run with a target reaches it at step 100. The final scores of the seeds have a range of 0.002. */
function resultsOf(experiments: readonly Experiment[], stepSeconds: Quantity, score: Quantity = () => 0.98): Results {
  const runOf = (one: CompareCase, seed: number): RunRow => {
    const { group, workers, reach, until } = one
    const steps = until?.metric === undefined ? (until?.steps ?? 200) : 100
    return {
      ...template,
      ...present({ group, reach, target: until?.metric }),
      ...{ system: one.system as string, workers, seed, steps, trainSeconds: steps * stepSeconds(one) },
      score: { ...template.score!, value: score(one) + seed / 1000 },
      curve: reach === undefined ? [] : [{ step: 100, epoch: 1, time: 100 * stepSeconds(one), metric: reach }],
    }
  }
  const cases = experiments.flatMap((experiment) => casesOf(experiment))
  return new Results(groupCases([1, 2, 3].flatMap((seed) => cases.map((one) => runOf(one, seed)))), [], tolerance.order)
}

it.each([
  [0.5, true],
  [0.85, undefined],
  [1, undefined],
  [2, false],
])('if the best compressor needs %d of the time of bsp, "compression helps" is %s', (share, truth) => {
  const shares: Record<string, number> = { bsp: 1, pwr: share, solo: 0.4 }
  const { truths, sentence } = network.judge(
    resultsOf([network], ({ group, system }) => (group === slow ? (shares[system as string] ?? 3) : 0.1)),
  )
  expect(truths).toEqual([true, truth])
  expect(sentence).toContain('one worker needs 40.0 s')
})

it('prices the steps of a synchronous system for the link on which it did not train', () => {
  const standings = standingsIn(
    resultsOf([network], ({ group }) => (group === slow ? 1 : 0.25)),
    fast,
  )
  expect(standings.map((each) => timeOf(each).value)).toEqual(Array(14).fill(25))
  expect(standings.flatMap(({ cell }) => (cell.score ? [cell.system] : []))).toEqual(['asp', 'bsp', 'ssp'])
})

it.each([
  [0.97, true],
  [0.979, undefined],
  [0.99, false],
])('if asp scores %d against 0.98, "less consistent" is %s', (score, truth) => {
  const stepSeconds: Quantity = ({ system, faults }) => (faults && system === 'bsp' ? 2 : 1)
  const results = resultsOf([network, straggler], stepSeconds, ({ system }) => (system === 'asp' ? score : 0.98))
  expect(straggler.judge(results).truths).toEqual([true, true, truth])
})

it.each([
  [3, true],
  [2.2, undefined],
  [1.5, false],
])('if the target comes %d times as soon, "shorter by over half" is %s, whatever the throughput', (gain, truth) => {
  const stepSeconds: Quantity = ({ system, forecast, workers }) => (system === 'bsp' ? 1 / (forecast ? workers : gain) : workers)
  expect(scaling.judge(resultsOf([scaling], stepSeconds)).truths).toEqual([truth, true])
})
