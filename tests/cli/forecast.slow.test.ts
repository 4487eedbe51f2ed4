/** Forecasts with `autofit`, `tutti fit`, `tutti predict` and `tutti evaluate`. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { autofit, data, type ForecastOptions, type ForecastResult, load } from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const folder = tempFolder('forecast')
const at = (name: string): string => join(folder, name)
const noise = (seed: number): number => Math.abs((Math.sin(seed * 12.9898) * 43758.5453) % 1) - 0.5
const dayOf = (day: number): string => new Date(Date.UTC(2024, 0, 1 + day)).toISOString().slice(0, 10)
const expected = (day: number): number => 50 + 0.5 * day + (day % 7 > 4 ? 20 : 0)
const list = <T>(length: number, each: (at: number) => T): T[] => Array.from({ length }, (_, index) => each(index))

function file(name: string, lines: readonly string[]): string {
  writeFileSync(at(name), `${['day,shop,units,price', ...lines].join('\n')}\n`)
  return at(name)
}

const sizes = { '007': 0.001, '<b>': 1e6 }
const salesOn = (day: number): string[] =>
  Object.entries(sizes).map(([shop, size]) => `${dayOf(day)},${shop},${size * (expected(day) + 6 * noise(day + size))},3`)
const sales = file('sales.csv', list(200, salesOn).flat().reverse())
const fit = ['fit', sales, '--target', 'units', '--time', 'day', '--by', 'shop', '--horizon', '7']

async function printed(...args: string[]): Promise<string> {
  const { exitCode, stdout, stderr } = await tutti(...args)
  expect(exitCode, stderr).toBe(0)
  return stdout
}

describe('the commands', () => {
  let result: ForecastResult
  beforeAll(async () => {
    result = JSON.parse(await printed(...fit, '--estimator', 'hist-gradient-boosting', '--out', at('run'), '--json'))
  }, 60_000)

  it('beat the baseline, and name the unused columns', () => {
    expect(result).toMatchObject({ verdict: { code: 'better' }, notes: [expect.stringMatching(/not used.*price/)] })
    expect(result.leaderboard.map(({ name }) => name)).toContain('seasonal naive')
    expect(readFileSync(at('run/report.html'), 'utf8')).not.toContain('<title><b>')
  })

  it('record the time of each stage', () => {
    expect(result.stages.map(({ name }) => name).join()).toBe('start,read,prepare,search,score,second fit,report')
    expect(JSON.parse(readFileSync(at('run/summary.json'), 'utf8')).stages).toEqual(result.stages)
    expect(readFileSync(at('run/report.html'), 'utf8')).toContain('Time of each stage')
  })

  it('continue a trend with trees, at very different scales', async () => {
    const rows = await (await load(at('run'), { kind: 'forecaster' })).forecast()
    expect(JSON.parse(await printed('predict', at('run'), '--json')).predictions).toEqual(rows)
    expect(rows.map(({ time }) => time)).toEqual(list(14, (row) => dayOf(200 + (row % 7))))
    for (const [row, { group, forecast }] of rows.entries())
      expect(Math.abs(forecast / sizes[group!['shop'] as '007'] - expected(200 + (row % 7)))).toBeLessThan(4)
  })

  it('continue after newer rows, also of a new series', async () => {
    const newer = file('newer.csv', [salesOn(200)[0]!, `${dayOf(200)},8,40,3`])
    await printed('predict', at('run'), newer, '--horizon', '1', '-o', at('next.json'), '--chart', at('next.svg'))
    expect(JSON.parse(readFileSync(at('next.json'), 'utf8'))).toMatchObject([
      { shop: '<b>', day: dayOf(200) },
      { shop: '007', day: dayOf(201) },
      { shop: '8', day: dayOf(201), forecast: expect.closeTo((40 * expected(201)) / expected(200), -1) },
    ])
    expect(readFileSync(at('next.svg'), 'utf8').match(/<polygon/g)).toHaveLength(3)
  })

  it('score only later rows, of which the intervals contain about 80 %', async () => {
    const scores = JSON.parse(
      await printed('evaluate', at('run'), file('later.csv', list(550, salesOn).flat()), '--out', at('run'), '--json'),
    )
    expect(scores.tested).toEqual({ windows: 100, from: dayOf(200), to: dayOf(549) })
    expect(Math.abs(scores.testScores.coverage - 0.8)).toBeLessThan(0.08)
  })

  it.each([
    [fit.slice(0, -2), 'needs --horizon'],
    [[...fit, '--test', '0.3'], '--test does not apply'],
    [[...fit, '--no-refit'], '--no-refit does not apply'],
    [[...fit, '--metric', 'r2'], 'mase'],
    [[...fit, '--set', 'alpha=1'], 'exactly one estimator'],
    [[...fit, '--horizon', '9999'], 'at most 396'],
    [[...fit, '--out', at('run')], '--force'],
    [['predict', at('run'), '--horizon', '8'], 'at most 7'],
    [['predict', at('run'), '--top', '2'], '--top does not apply'],
    [['predict', at('run'), file('future.csv', [`${dayOf(200)},007,,3`])], 'future times need no file'],
    [['evaluate', at('run'), sales], `after ${dayOf(199)}`],
    [['explain', at('run'), sales], 'got a forecaster'],
  ])('refuse case %#', async (args, text) => {
    expect((await tutti(...args)).stderr).toContain(text)
  })
})

describe('autofit', () => {
  function fitTo(values: readonly number[], timeOf: (at: number) => string | number = dayOf, more: Partial<ForecastOptions> = {}) {
    const rows = values.map((y, row) => ({ t: timeOf(row), y }))
    return autofit(data.fromRecords(rows, { target: 'y' }), { time: 't', horizon: 3, trials: 1, ...more })
  }

  it('chooses the model without the tested windows', async () => {
    const values = list(100, (day) => expected(day) + 9 * noise(day))
    const [first, second] = [await fitTo(values), await fitTo(values.map((value, day) => (day < 80 ? value : 300 * noise(day))))]
    expect(first.tested.from).toBe(dayOf(80))
    expect(second.leaderboard).toEqual(first.leaderboard)
    expect(second.verdict.text).toContain('too narrow')
  })

  it.each([0, -2.5])('continues the constant %d at the ends of months', async (value) => {
    const { model } = await fitTo(
      list(12, () => value),
      (month) => new Date(Date.UTC(2023, month + 1, 0)).toISOString().slice(0, 10),
    )
    const rows = ['2024-01-31', '2024-02-29', '2024-03-31'].map((time) => ({ time, forecast: value, lower: value, upper: value }))
    expect(await model.forecast()).toEqual(rows)
  })

  it('forecasts the mean of rare sales, and nothing negative', async () => {
    const { model, metric } = await fitTo(list(200, (day) => (noise(day) > 0.3 ? 5 : 0)))
    expect(metric).toBe('rmse')
    for (const { forecast, lower } of await model.forecast({ level: 0.95 }))
      expect([Math.abs(forecast - 1) < 0.8, lower]).toEqual([true, 0])
  })

  it('continues a short line over numbers, and says how far it was tested', async () => {
    const { model, notes } = await fitTo(
      list(10, (row) => 2 * row),
      (row) => 5 * row,
      { horizon: 5 },
    )
    expect((await model.forecast())[4]).toMatchObject({ time: 70, forecast: expect.closeTo(28) })
    expect(notes.join()).toContain('first 3 steps of 5')
    await expect(fitTo([1, 2, 3])).rejects.toThrow('too short')
  })
})
