import { writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { autofit, data, FixedThresholdClassifier, load } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { csvOf, relatedRows } from '../contracts/related-rows.ts'
import { workingFolder } from '../working-folder.ts'

workingFolder('threshold')

/** About 7 % of the rows are fraud. */
const payments = (seed: number) =>
  [0, 1, 2, 3]
    .flatMap((part) => relatedRows['sorted ids']!.draw({ seed: 4 * seed + part, task: 'values', signal: 1 }))
    .map(({ id: _, y, ...row }) => ({ ...row, y: Number(y) > 2.1 ? 'fraud' : 'ok' }))
const table = data.fromRecords(payments(1), { target: 'y' })
const fresh = payments(2)
const logistic = { estimator: 'logistic-regression', workers: 1 } as const

it('a rare class gets more scores than the accuracy', async () => {
  const { testScores, positive, verdict } = await autofit(table, { estimator: 'dummy' })
  expect(testScores).toMatchObject({ accuracy: expect.closeTo(0.93, 1), balancedAccuracy: 0.5, precision: 0, recall: 0, rocAuc: 0.5 })
  expect([positive, verdict!.text]).toEqual(['fraud', expect.stringContaining("finds no row of the rare class 'fraud'")])
})

describe('a threshold', () => {
  it('lies near the best one for a cost, and decides the explained class', async () => {
    const { threshold, model, explain } = await autofit(table, { ...logistic, threshold: { cost: [1, 9] } })
    expect(Math.abs(threshold! - 0.1)).toBeLessThan(0.06)
    const some = fresh.filter((_, row) => row % 40 === 0)
    const { method, rows } = await explain(some)
    expect([method, rows.map(({ predictedClass }) => predictedClass)]).toEqual(['linear', model.predictNames(some)])
  })

  it.each([
    ['precision', 0.3],
    ['recall', 0.8],
  ] as const)('gives the %s on fresh rows', async (name, share) => {
    const { model } = await autofit(table, { ...logistic, threshold: `${name}:${share}` })
    const alarms = (await model.predictRows(fresh)).map(({ prediction }) => prediction === 'fraud')
    const hits = fresh.filter(({ y }, row) => alarms[row] && y === 'fraud').length
    const all = name === 'precision' ? alarms.filter(Boolean) : fresh.filter(({ y }) => y === 'fraud')
    expect(Math.abs(hits / all.length - share)).toBeLessThan(0.08)
  })

  it.each([
    ['--estimator', 'logistic-regression'],
    ['--trials', '1', '--estimator', 'logistic-regression,random-forest'],
  ])('applies at every entrance after %s', async (...flags) => {
    writeFileSync('payments.csv', csvOf(payments(1)))
    writeFileSync('fresh.csv', csvOf(fresh))
    const fit = await tutti(
      'fit',
      'payments.csv',
      ...flags,
      '--threshold',
      'cost:1,20',
      '--out',
      'fraud',
      '--save',
      'fraud.onnx',
      '--force',
      '--json',
    )
    const { threshold, recall } = JSON.parse(fit.stdout)
    expect(recall).toBeGreaterThan(0.7)
    const [model, onnx] = [await load('fraud'), await load('fraud.onnx')]
    const answers = await model.predictRows(fresh)
    const expected = answers.map(({ probabilities }) => (probabilities!['fraud']! >= threshold ? 'fraud' : 'ok'))
    const lines = (await tutti('predict', 'fraud', 'fresh.csv')).stdout.trim().split('\n')
    for (const predicted of [
      answers.map(({ prediction }) => prediction),
      (await onnx.predictRows(fresh)).map(({ prediction }) => prediction),
      await (onnx as typeof model & { predictNames(rows: object[]): Promise<string[]> }).predictNames(fresh),
      lines.map((line) => /fraud|ok/.exec(line)![0]),
    ])
      expect(predicted).toEqual(expected)
    const { confusion } = JSON.parse((await tutti('evaluate', 'fraud', 'fresh.csv', '--json', '--out', 'scores')).stdout)
    expect(confusion[0][0] + confusion[1][0]).toBe(expected.filter((name) => name === 'fraud').length)
  })

  it.each([
    [{ threshold: 'cost:1' }, 'unknown goal'],
    [{ threshold: { precision: 0.999 } }, 'not that precise'],
    [{ threshold: 0.2, estimator: 'k-means' }, 'no probabilities'],
  ])('refuses %j', async (options, message) => {
    await expect(autofit(table, { ...logistic, ...options })).rejects.toThrow(message)
  })
})

it('FixedThresholdClassifier fits its classifier', async () => {
  const model = await new FixedThresholdClassifier({ threshold: 0.2, posLabel: 'fraud' }).fit(table)
  const shares = model.predictProba(table)
  expect(model.predictNames(table)).toEqual(Array.from({ length: table.rows }, (_, row) => (shares[2 * row]! >= 0.2 ? 'fraud' : 'ok')))
})
