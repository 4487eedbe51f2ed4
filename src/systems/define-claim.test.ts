import { expect, it } from 'vitest'
import { ConfigError, DivergedError } from '../base/errors.ts'
import { outcomeText } from '../experiments/claim-text.ts'
import { measureClaims } from '../experiments/measure-claims.ts'
import { bsp } from './data-parallel/bsp.ts'
import { defineClaim } from './define-claim.ts'

const gain = { says: '# times as fast', above: 1, atLeast: 10 }
const stated = { text: 'ten times as fast', source: 'abstract', setup: 'a task', baseline: 'bsp', figures: { gain } }

async function resultOf(gains: readonly number[], ofControl = 1, more = {}) {
  const claim = defineClaim({
    ...stated,
    control: { name: 'bsp' },
    seeds: gains.length,
    observe: async ({ seed, isControl }) => ({ gain: isControl ? ofControl : gains[seed - 1]! }),
    ...more,
  })
  return (await measureClaims({ ...bsp, claims: [claim] }).next()).value
}

it.each([
  [[9, 12, 11], 'reproduced', 'holds'],
  [[2, Infinity, Infinity], 'reproduced', 'holds'],
  [[2, 2.5, 30], 'same direction but smaller', 'fails'],
  [[1, 1, 2, 2, 2, 2, 2, 2, 2, 2], 'same direction but smaller', 'fails'],
  [[1, 1, 1, 2, 2, 2, 2, 2, 2, 2], 'not reproduced', 'fails'],
  [[0.9, 12, 11], 'not reproduced', 'fails'],
  [[Number.NaN, 12, 12, 12, 12], 'not reproduced', 'fails'],
])('the gains %j are %s', async (gains, verdict, outcome) => {
  expect(await resultOf(gains)).toMatchObject({ verdict, outcome, seeds: gains.length, values: { gain: gains }, control: { fails: true } })
})

it.each([
  [[0.9, 12, 11], 1, 'undecided'],
  [[0.9, 2, 3], 1, 'undecided'],
  [[0.9, 1, 11], 1, 'not reproduced'],
  [[Number.NaN, 12, 11], 1, 'not reproduced'],
  [[0.9, 12, 11], 2, 'not reproduced'],
])('shows the gains %j with a control of %i as %s, and keeps the fields for programs', async (gains, ofControl, text) => {
  const result = await resultOf(gains, ofControl)
  expect([outcomeText(result), result.verdict, result.outcome]).toEqual([text, 'not reproduced', 'fails'])
})

it('does not call a claim undecided if another figure fails', async () => {
  const figures = { gain, loss: { says: '# points lost', atMost: 1 } }
  const observe = async ({ seed }: { seed: number }) => ({ gain: seed, loss: 2 })
  expect(outcomeText(await resultOf([1, 2, 3], 1, { figures, observe }))).toBe('not reproduced')
})

it('calls the effect of an unconfirmed claim smaller only if it is', async () => {
  const results = [await resultOf([11], 1, { isUnconfirmed: true }), await resultOf([2], 1, { isUnconfirmed: true })]
  expect(results.map(outcomeText)).toEqual(['passes its check', 'same direction but smaller'])
})

it('puts the median and the range into the headline', async () => {
  expect(await resultOf([2, 2.5, 30])).toMatchObject({
    measured: 'a task: 2.5 (2 to 30) times as fast',
    expected: 'more than 1 times as fast, with 3 of 3 seeds; at least 10 times as fast',
  })
})

it('does not count a missed tolerance as a smaller effect', async () => {
  expect((await resultOf([2], 2, { figures: { gain: { says: '# points lost', atMost: 1 } } })).verdict).toBe('not reproduced')
})

it('does not reproduce a claim whose control shows the effect, or whose source is not confirmed', async () => {
  expect(await resultOf([11], 2)).toMatchObject({ verdict: 'not reproduced', outcome: 'fails', control: { fails: false } })
  expect(await resultOf([11], 1, { isUnconfirmed: true })).toMatchObject({ verdict: 'same direction but smaller', isUnconfirmed: true })
})

it('counts a diverged control as failed, but no other error of it', async () => {
  const ending = (error: Error) => ({
    observe: async ({ isControl }: { isControl: boolean }) => (isControl ? Promise.reject(error) : { gain: 11 }),
  })
  expect(await resultOf([11], 1, ending(new DivergedError('NaN')))).toMatchObject({ verdict: 'reproduced', control: { fails: true } })
  expect(await resultOf([11], 1, ending(new ConfigError('a typo')))).toMatchObject({ outcome: 'broken' })
})

it('does not reproduce a hand-written claim that has no control', async () => {
  const measure = async () => ({ baseline: 'bsp', measured: '11 times', expected: '10 times', holds: true })
  const { value } = await measureClaims({ ...bsp, claims: [{ ...stated, measure }] }).next()
  expect(value).toMatchObject({ outcome: 'holds', verdict: 'same direction but smaller' })
})

it('gives a property no verdict', async () => {
  const result = await resultOf([11], 1, { isProperty: true, control: undefined })
  expect([result.outcome, result.verdict]).toEqual(['holds', undefined])
})

it('rejects an experiment that cannot fail', async () => {
  await expect(resultOf([11], 1, { control: undefined })).rejects.toThrow('has no control')
  await expect(resultOf([])).rejects.toThrow('invalid seeds')
  await expect(resultOf([11], 1, { figures: { gain: { says: '#' } } })).rejects.toThrow('has no bound')
  expect((await resultOf([11], 1, { observe: async () => ({}) })).error).toContain('the figure gain is missing')
})
