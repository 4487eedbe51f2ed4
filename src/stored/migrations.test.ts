/** The migrations whose effect no test of `tests/released/` shows. */
import { expect, it } from 'vitest'
import { benchmarkFormat } from './benchmark.ts'
import { autofitFormat, profileFormat } from './fit-results.ts'
import { upgraded, upgradedIfOwn } from './format.ts'
import { onnxFormat } from './onnx.ts'
import { logEntryFormat, siteFormat } from './site.ts'

it('the list of an unfinished benchmark becomes its rows', () => {
  expect(upgraded(benchmarkFormat, [{ case: 'a' }], '')).toMatchObject({ rows: [{ case: 'a' }], commits: [] })
})

it('a result of autofit gets stages, and keeps its own', () => {
  expect(upgraded(autofitFormat, { facts: { task: 'values' } }, '')['facts']).toEqual({ task: 'values', stages: [] })
  expect(upgraded(autofitFormat, { facts: { stages: [1] } }, '')['facts']).toEqual({ stages: [1] })
})

it.each([
  [{ environment: {} }, true],
  [{ environment: {}, answersActions: true }, undefined],
  [{ environment: { bounds: {} } }, undefined],
])('the policy %j ranks its outputs: %s', (policy, ranksOutputs) => {
  expect(upgraded(onnxFormat, { table: { policy } }, '')['table'].policy).toEqual({ environment: policy.environment, ranksOutputs })
})

it.each([
  [{}, undefined],
  [{ trusted: 'b' }, 'b'],
  [{ trusted: 'b', firstTrusted: 'a' }, 'a'],
])('the site %j has first trusted %s', (site, first) => {
  expect(upgraded(siteFormat, site, '')['firstTrusted']).toBe(first)
})

it.each([
  ['request: train a network on t, with differential privacy at epsilon 0.5, from step 2', { epsilon: 0.5 }],
  ['request: count the rows of t', {}],
  ['public keys for the masks', undefined],
])('the entry "%s" of a log has the request %j', (text, request) => {
  expect(upgraded(logEntryFormat, { text }, '')['request']).toEqual(request)
})

it.each([{ version: 3 }, { format: 'other' }, { format: 'tutti-profile', version: 'x' }])('%j is no profile of tutti', (foreign) => {
  expect(upgradedIfOwn(profileFormat, foreign, '')).toBeUndefined()
})
