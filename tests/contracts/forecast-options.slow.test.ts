/** Each option of a forecast changes the result, or is rejected. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { autofit, data } from '../../dist/index.js'
import { word } from '../../src/base/rng.ts'
import { startCommand } from '../cli/start-command.ts'
import { tempFolder } from '../temp-folder.ts'
import { acceptedOptions, expectOptionsMatter, type Options } from './option-contract.ts'

const folder = tempFolder('forecast-options')
const dayOf = (day: number): string => new Date(Date.UTC(2024, 0, 1 + day)).toISOString().slice(0, 10)
const noisy = (day: number): number => 50 + (day % 7) + word(3, 0, day, 0) / 2 ** 29

/** Two shops with equal sales. */
function sales(days: number, unitsOn = noisy) {
  const rows = ['a', 'b'].flatMap((shop) => Array.from({ length: days }, (_, at) => ({ day: dayOf(at), at, shop, units: unitsOn(at) })))
  return data.fromRecords(rows, { target: 'units' })
}

const fitWith = (options: Options, table = sales(36)) => autofit(table, { time: 'day', horizon: 3, trials: 1, ...options })

async function result(options: Options) {
  const { model, leaderboard, metric } = await fitWith(options)
  return { leaderboard, metric, rows: await model.forecast() }
}

/** A forecast passes these to each fit of a regressor, like `seed`. */
const passedOn =
  'fabric workers threadsPerProcess hosts hostsFrom minWorkers restarts mpirunArgs ports kit trustedNetwork memory passes reproducible timeoutMs network faults onEvent workload'
const refused = {
  positive: 'a',
  threshold: 0.3,
  split: 'last',
  test: 0.3,
  refit: false,
  weight: 'at',
  embed: 'a',
  device: 'gpu',
  precision: 'tf32',
  embedColumns: ['shop'],
  system: 'bsp',
  systemOptions: {},
  onProgress: () => {},
}

describe('forecasts', () => {
  it('use or reject each option of autofit', async () => {
    const filesAfter = async (options: Options) => {
      const out = join(folder, `overwrite-${String(options['overwrite'])}`)
      await fitWith({ out })
      await fitWith({ out, ...options })
      return readdirSync(out).length
    }
    await expectOptionsMatter({
      result,
      names: (await acceptedOptions(result)).filter((name) => !passedOn.split(' ').includes(name)),
      cases: {
        ...Object.fromEntries(Object.entries(refused).map(([name, value]) => [name, { value, rejected: `${name} does not apply` }])),
        time: { value: 'at' },
        horizon: { value: 2 },
        by: { value: 'shop' },
        duplicates: { value: 'sum' },
        step: { value: '2 days', with: { duplicates: 'sum' }, result: (options) => result(options).catch(String) },
        gaps: { value: 'zero', with: { step: '12 hours' }, same: 'the nights are closed, and regular-series.test.ts has gaps' },
        known: { value: 'at', rejected: 'needs the future values of at' },
        holidays: { value: 'DE', with: { time: 'at' }, rejected: 'the times have no holidays' },
        min: { value: 60 },
        max: { value: 50 },
        resume: { value: folder, rejected: 'cannot be resumed' },
        metric: { value: 'rmse' },
        estimator: { value: 'decision-tree' },
        estimators: { value: ['decision-tree'] },
        set: { value: { alpha: 900 }, with: { estimator: 'ridge' } },
        ensemble: { value: false, with: { estimators: ['ridge', 'extra-trees'], trials: 2 } },
        trials: { value: 2 },
        minutes: { value: 1e-9, with: { trials: 2 } },
        seed: { value: 5, with: { estimator: 'extra-trees' } },
        signal: { value: AbortSignal.abort(new Error('enough')), rejected: 'enough' },
        out: { value: join(folder, 'run'), same: 'only writes files' },
        overwrite: { value: true, result: filesAfter },
      },
    })
  })

  it.each(['forecast', 'chart'] as const)('use each option of %s', async (method) => {
    const { model } = await fitWith({ by: 'shop' })
    const cases = {
      history: { value: sales(38) },
      horizon: { value: 1 },
      level: { value: 0.95 },
      future: { value: sales(38), rejected: 'no known columns' },
    }
    await expectOptionsMatter({ result: (options) => model[method](options), cases })
  })

  it('add duplicates, and label the last forecast in the chart', async () => {
    const constant = sales(50, () => 4)
    const { model } = await fitWith({ duplicates: 'sum' }, constant)
    expect(await model.forecast({ horizon: 1 })).toMatchObject([{ forecast: 8 }])
    expect((await model.chart()).match(/2024-\d\d-\d\d/g)).toEqual([25, 34, 43, 52].map(dayOf))
  })

  it('are not called better if the last value is as good', async () => {
    // No model can foresee the step, and the seasonal naive forecast misses it for a whole week.
    const stepped = sales(50, (day) => (day < 42 ? Math.min(day, 21) : 40))
    const { verdict } = await fitWith({ ensemble: false }, stepped)
    const headline = 'Better than the seasonal naive forecast, but about as good as repeating the last value.'
    expect(verdict).toMatchObject({ code: 'similar', headline })
  })

  it('stop on Ctrl-C, and save no model', async () => {
    const [file, out] = [join(folder, 'sales.csv'), join(folder, 'stopped')]
    writeFileSync(file, ['day,units', ...Array.from({ length: 99 }, (_, day) => `${dayOf(day)},${noisy(day)}`)].join('\n'))
    const endless = ['--estimator', 'gradient-boosting', '--set', 'n-estimators=10000000']
    const command = startCommand(['fit', file, '--time', 'day', '--horizon', '3', '--out', out, ...endless])
    await expect.poll(() => existsSync(join(out, 'fit.json')), { timeout: 30_000 }).toBe(true)
    command.child.kill('SIGINT')
    expect(await command.ended).toBe(130)
    expect(command.stderr()).toContain(`tutti: interrupted; continue with: tutti fit --resume ${out}\n`)
    expect(existsSync(join(out, 'model.safetensors'))).toBe(false)
  })
})
