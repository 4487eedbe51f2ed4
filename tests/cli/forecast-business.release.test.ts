/** Forecasts of shops that close, plan their prices and keep holidays, and the run folder of a forecast. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { autofit, data, type ForecastOptions, type ForecastRow, load } from '../../dist/index.js'
import { u } from '../../src/base/rng.ts'
import { upTo } from '../../src/base/up-to.ts'
import { fc } from '../property.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const folder = tempFolder('forecast-business')
const at = (name: string): string => join(folder, name)
/** Day 0 is a Monday. */
const dayOf = (day: number): string => new Date(Date.UTC(2024, 0, 1 + day)).toISOString().slice(0, 10)
const usual = (day: number): number => [100, 105, 110, 105, 120, 140, 70][day % 7]!
const sold = (day: number, seed = 1): number => usual(day) + 6 * u(seed, 0, day, 0) - 3

const fitTo = (rows: readonly object[], options: Partial<ForecastOptions> = {}) =>
  autofit(data.fromRecords(rows, { target: 'units' }), { time: 'day', horizon: 7, trials: 1, ...options })

function csv(name: string, rows: readonly object[]): string {
  writeFileSync(at(name), [Object.keys(rows[0]!), ...rows.map(Object.values)].join('\n'))
  return at(name)
}

async function printed(...args: string[]): Promise<{ predictions: ForecastRow[]; notes: string[] }> {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stderr).toBe(0)
  return JSON.parse(stdout)
}

function expectNear(rows: readonly ForecastRow[], days: readonly number[], valueOn = usual): void {
  expect(rows.map(({ time }) => time)).toEqual(days.map(dayOf))
  expect(rows.filter(({ forecast }, step) => !(Math.abs(forecast - valueOn(days[step]!)) < 10))).toEqual([])
}

describe('a forecast', () => {
  it('gives generated shops their usual week, despite closed days, gaps, a spike and a new weekday', async () => {
    const shop = fc.record({ closed: fc.subarray(upTo(7), { maxLength: 3 }), spike: fc.nat(100), opens: fc.boolean(), seed: fc.nat(999) })
    const property = fc.property(fc.tuple(shop, shop), async (shops) => {
      const days = shops.map(({ closed, opens }) => upTo(160).filter((day) => !closed.slice(Number(opens && day >= 112)).includes(day % 7)))
      const rows = shops.flatMap(({ spike, seed }, shop) =>
        days[shop]!.filter((day) => day < 140 && (day > 110 || u(seed, 1, day, 0) > 0.05)).map((day) => {
          return { shop, day: dayOf(day), units: day === spike ? 35_000 : sold(day, seed) }
        }),
      )
      const forecasts = await (await fitTo(rows, { by: 'shop' })).model.forecast()
      for (const [shop, open] of days.entries())
        expectNear(
          forecasts.filter(({ group }) => group!['shop'] === String(shop)),
          open.filter((day) => day >= 140).slice(0, 7),
        )
    })
    await fc.assert(property, { numRuns: 2, endOnFailure: true })
  })

  it('learns a holiday that moves, and skips it for a shop that never has a row then', async () => {
    // These are the Easter Mondays of 2024 to 2026.
    const isHoliday = (day: number): boolean => [91, 476, 826].includes(day)
    const rows = upTo(825).flatMap((day) => [
      { shop: 'open', day: dayOf(day), units: isHoliday(day) ? 30 : sold(day) },
      ...(isHoliday(day) ? [] : [{ shop: 'shut', day: dayOf(day), units: sold(day) }]),
    ])
    const { model } = await fitTo(rows, { by: 'shop', holidays: 'DE', horizon: 3 })
    expectNear(await model.predictRows([], { onNote() {} }), [825, 826, 827, 825, 827], (day) => (isHoliday(day) ? 30 : usual(day)))
    await expect(fitTo(rows, { holidays: 'DE-XX' })).rejects.toThrow(/unknown place 'DE-XX'.*DE-BY/)
  })

  it('continues on the next open day after a season, or with 0 if no row means 0', async () => {
    const januaries = upTo(762).filter((day) => dayOf(day).includes('-01-'))
    const rows = januaries.map((day) => ({ day: dayOf(day), units: sold(day) }))
    const next = async (gaps: 'zero' | 'unknown') => (await fitTo(rows, { gaps, horizon: 3 })).model.predictRows([], { onNote() {} })
    expectNear(await next('unknown'), [1096, 1097, 1098])
    expect(await next('zero')).toMatchObject([762, 763, 764].map((day) => ({ time: dayOf(day), forecast: 0, upper: 0 })))
  })

  it('stays within its bounds', async () => {
    const { model } = await fitTo(
      upTo(50).map((day) => ({ day, units: 2 * day + 0.5 })),
      { max: 100 },
    )
    expect((await model.forecast()).at(-1)).toMatchObject({ forecast: 100, upper: 100 })
  })

  it('resumes without repeating its finished fits, and has a record', async () => {
    const [rows, out, stop] = [upTo(70).map((day) => ({ day: dayOf(day), units: sold(day) })), at('resumed'), new AbortController()]
    let fits = 0
    const onEvent = ({ type }: { type: string }): void => {
      if (type === 'preflight' && ++fits === 3) stop.abort()
    }
    const options = { estimator: 'ridge', onEvent }
    await expect(fitTo(rows, { ...options, out, signal: stop.signal })).rejects.toThrow()
    await expect(fitTo(rows.slice(1), { ...options, resume: out })).rejects.toThrow('the rows have changed')
    await expect(fitTo(rows, { ...options, resume: out, horizon: 2 })).rejects.toThrow('the options have changed')
    const { model, testScores } = await fitTo(rows, { ...options, resume: out })
    // Five folds and the last fit, and the fit that was interrupted.
    expect(fits).toBe(7)
    expect(await model.forecast()).toEqual(await (await fitTo(rows, options)).model.forecast())
    const summary = JSON.parse(readFileSync(join(out, 'summary.json'), 'utf8'))
    expect(summary).toMatchObject({ status: 'done', resumedAt: 2, score: { name: 'mase', value: testScores.mase } })
    expect(['fit.json', 'checkpoint', 'earlier'].filter((name) => existsSync(join(out, name)))).toEqual([])
  })
})

describe('known columns', () => {
  const regions = ['NA', '1.1', '1.10']
  const planOn = (day: number) => ({ price: u(2, 0, day, 0) < 0.3 ? 4 : 5, offer: day % 10 === 2 ? 'tv' : '' })
  const effect = (day: number): number => 30 * (5 - planOn(day).price) + (planOn(day).offer ? 50 : 0)
  const days = (first: number, count: number): number[] => regions.flatMap(() => upTo(count).map((day) => first + day))
  const sales = (first: number, count: number) =>
    days(first, count).map((day, row) => ({
      region: regions[Math.floor(row / count)],
      day: dayOf(day),
      ...planOn(day),
      units: sold(day) + effect(day),
    }))
  const plan = (first: number) => sales(first, 4).map(({ units: _, ...row }) => row)
  const run = at('known')
  beforeAll(async () => {
    const flags = '--time day --by region --horizon 4 --known price,offer --trials 1'.split(' ')
    // The first part fails, so the tests also show that a resumed command keeps its flags.
    const fault = '--workers 2 --fabric virtual --restarts 0 --fault throw:1@0'.split(' ')
    expect((await tutti('fit', csv('sales.csv', sales(0, 120)), ...flags, ...fault, '--out', run)).exitCode).not.toBe(0)
    await printed('fit', '--resume', run)
  }, 60_000)

  it('change the forecast of their step, in files, datasets and objects', async () => {
    const { predictions, notes = [] } = await printed('predict', run, csv('plan.csv', plan(120)))
    expectNear(predictions, days(120, 4), (day) => usual(day) + effect(day))
    expect([predictions.map(({ group }) => group!['region']), notes]).toEqual([plan(120).map(({ region }) => region), []])
    const model = await load(run, { kind: 'forecaster' })
    expect(await model.predictRows(plan(120).map((row) => ({ ...row, units: null })))).toMatchObject(predictions)
    for (const future of [plan(120).reverse(), await data.readFile(at('plan.csv'), { target: 'none', keys: ['region'] })])
      expect(await model.forecast({ future })).toEqual(predictions)
  })

  it('follow newer rows, and count in their scores', async () => {
    const newer = csv('newer.csv', sales(120, 10))
    expectNear(
      (await printed('predict', run, newer, csv('next.csv', plan(130)))).predictions,
      days(130, 4),
      (day) => usual(day) + effect(day),
    )
    expect(await printed('evaluate', run, newer, '--out', at('scores.html'))).toMatchObject({ testScores: { mae: expect.closeTo(0, -1) } })
  })

  it('get a note if they are far from the earlier ones', async () => {
    const inCents = plan(120).map((row) => ({ ...row, price: 100 * row.price }))
    expect((await printed('predict', run, csv('cents.csv', inCents))).notes.join()).toContain('price is far from all its earlier values')
  })

  it('are asked for', async () => {
    expect((await tutti('predict', run)).stderr).toContain('needs the future values of price and offer')
    expect((await printed('predict', run, csv('part.csv', plan(120).slice(1)))).notes.join()).toContain(`1 step, such as NA ${dayOf(120)}`)
  })
})
