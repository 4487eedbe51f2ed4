import { expect, it } from 'vitest'
import { usualRowRules } from '../data/row-rules.ts'
import { checkpointFormat } from './checkpoint.ts'
import { commandFormat } from './command.ts'
import { fitFormat } from './fit.ts'
import { upgraded } from './format.ts'
import { recordFormat } from './record.ts'
import { rulesOf030, rulesOf040, rulesOf050 } from './row-rules.ts'

const config = (fields: object) => upgraded(recordFormat, { recordVersion: 1, preflight: { steps: 10 }, ...fields }, 'config.json')

it('a stored run has a value for every rule', () => {
  expect(Object.keys(rulesOf030)).toEqual(Object.keys(usualRowRules))
})

it.each([
  [undefined, rulesOf030],
  [2, rulesOf040],
  [3, rulesOf050],
])('a record with the preparation %s gets the rules of its release', (preparationVersion, rowRules) => {
  expect(config({ preparationVersion })).toMatchObject({ recordVersion: 2, rowRules })
})

it('a record keeps the defaults that have changed', () => {
  expect(config({ system: 'sblast' })['recipe']).toEqual({ epochs: 10 })
  expect(config({ system: 'rl-a3c', systemOptions: { unroll: 32 } })['systemOptions']).toEqual({ unroll: 32, shareBody: false })
  expect(config({ system: 'rl-a3c', systemOptions: { stepSpread: 0 } })['systemOptions']).toEqual({ stepSpread: 0 })
})

it.each([
  [{ flags: { target: 'y' } }, rulesOf030],
  [{ flags: { target: 'y' }, isLegacy: false }, rulesOf040],
  [{ flags: { target: 'y', isUntyped: false }, isLegacy: false }, rulesOf050],
])('the fit %j gets the rules of its release', (state, rowRules) => {
  expect(upgraded(fitFormat, state, 'fit.json')).toEqual({ format: 'tutti-fit', version: 4, flags: { target: 'y' }, rowRules })
})

it('a command gets the model and the list of texts that it meant', () => {
  const settings = upgraded(commandFormat, { data: 'a.csv', text: 'title, long', isLegacy: true }, 'command.json')
  expect(settings).toEqual({ format: 'tutti-command', version: 4, data: 'a.csv', model: 'mlp:64,32', text: [['title, long']] })
})

it('the first checkpoints get the length and the workers of their run', () => {
  const { state } = upgraded(checkpointFormat, { version: 1, step: 7, worldSize: 2, state: { globalBatchSize: 8 } }, 'latest.json')
  expect(state).toEqual({ globalBatchSize: 8, steps: 7, recipeWorkers: 2 })
})
