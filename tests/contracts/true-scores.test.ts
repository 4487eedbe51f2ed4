/** A reported score holds for new cases: noise gets no praise, and a planted signal gets the score of fresh rows. */
import { writeFileSync } from 'node:fs'
import sharp from 'sharp'
import { describe, expect, it } from 'vitest'
import {
  autofit,
  crossValScore,
  data,
  evaluateFile,
  GaussianNB,
  holdOut,
  KFold,
  nn,
  optim,
  readRun,
  runFile,
  train,
} from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { workingFolder } from '../working-folder.ts'
import { csvOf, isPraise, relatedRows, type Row } from './related-rows.ts'

workingFolder('true-scores')

const kinds = Object.keys(relatedRows)
const tasks = ['classes', 'values'] as const
const tableOf = (rows: readonly Row[]) => data.fromRecords(rows, { target: 'y' })
const forest = { estimator: 'random-forest', set: { nEstimators: 20 }, refit: false, workers: 1 } as const
const patients = (seed = 1) => relatedRows['patients']!.draw({ seed, task: 'classes' })

function write(name: string, rows: readonly Row[]): string {
  writeFileSync(name, csvOf(rows))
  return name
}

const quiet = { target: 'y', onNote() {} } as const

/** Each way to get a verdict, with its number of seeds. */
const workflows = {
  forest: { seeds: 2, judge: (rows: Row[]) => autofit(tableOf(rows), forest) },
  neighbours: { seeds: 6, judge: (rows: Row[]) => autofit(tableOf(rows), { estimator: 'k-neighbors', refit: false, workers: 1 }) },
  search: {
    seeds: 1,
    judge: (rows: Row[]) => autofit(tableOf(rows), { estimators: ['random-forest'], trials: 1, refit: false, workers: 1 }),
  },
  network: {
    seeds: 1,
    judge: async (rows: Row[]) => (await runFile(write('noise.csv', rows), { ...quiet, until: { epochs: 10 } })).summary.judgement!,
  },
}

describe('on noise', () => {
  async function praised(name: keyof typeof workflows): Promise<void> {
    const { seeds, judge } = workflows[name]
    const praises: string[] = []
    for (const kind of kinds)
      for (const task of tasks)
        for (let seed = 1; seed <= seeds; seed++) {
          const { split, verdict } = await judge(relatedRows[kind]!.draw({ seed, task }))
          expect([kind, split.rule]).toEqual([kind, expect.stringMatching(relatedRows[kind]!.split)])
          if (isPraise(verdict)) praises.push(`${kind}, ${task}, ${seed}`)
        }
    // A verdict may err in about 3 % of the cases. This limit is the 99 % quantile of their number.
    const expected = 0.03 * kinds.length * tasks.length * seeds
    expect(praises.slice(Math.ceil(expected + 2.33 * Math.sqrt(expected)))).toEqual([])
  }

  it('a forest gets no more praise than chance allows', () => praised('forest'))
  it.each(['neighbours', 'search', 'network'] as const)('%s gets no more praise than chance allows', slow, (name) => praised(name))
})

it.each(kinds.filter((kind) => !/walk|large/.test(kind)))('a signal among %s gets the score of fresh rows', async (kind) => {
  const draw = (seed: number) => tableOf(relatedRows[kind]!.draw({ seed, task: 'values', signal: 2 }))
  const { model, testScores, verdict } = await autofit(draw(1), forest)
  expect(verdict!.code).toBe('better')
  expect(Math.abs(testScores!['r2']! - model.score(draw(2)))).toBeLessThan(0.15)
})

describe('the split', () => {
  const days = (rows: { features: { values: ArrayLike<number> }; rows: number }, width: number) =>
    Array.from({ length: rows.rows }, (_, row) => rows.features.values[row * width]!)
  const orders = Array.from({ length: 600 }, (_, at) => ({
    day: new Date(Date.UTC(2024, 0, 1 + ((7 * at) % 200))).toISOString().slice(0, 10),
    customer: `c${at % 61}`,
    check: at % 61,
    y: (at * 0.37) % 1,
  }))

  it('is named with its reason, and can be turned off', async () => {
    const fitted = (...flags: string[]) =>
      tutti('fit', write('visits.csv', patients()), '--estimator', 'random-forest', '--out', 'visits', '--force', ...flags)
    expect((await fitted()).stdout).toMatch(/The split is by:patient, because patient names persons.*from other groups of patient/s)
    const { accuracy, split, warnings } = JSON.parse((await fitted('--split', 'random', '--json')).stdout)
    expect([accuracy > 0.95, split, warnings[0].code]).toEqual([true, { rule: 'random' }, 'groups'])
  })

  it('starts at a date, with other customers', () => {
    const parts = holdOut(tableOf(orders), { split: 'after:day=2024-06-01,by:customer' })
    const start = Date.UTC(2024, 5, 1) / 864e5
    expect([Math.max(...days(parts.train, 2)), Math.min(...days(parts.test!, 2))].map((day) => day >= start)).toEqual([false, true])
    const customers = (rows: typeof parts.train) => new Set(rows.features.values.filter((_, at) => at % 2 === 1))
    expect(customers(parts.train).isDisjointFrom(customers(parts.test!))).toBe(true)
    for (const fold of parts.folds()) {
      const [before, after] = fold.map((rows) => data.take(parts.train, rows))
      expect([Math.max(...days(before!, 2)) < Math.min(...days(after!, 2)), customers(before!).isDisjointFrom(customers(after!))]).toEqual([
        true,
        true,
      ])
    }
  })

  it('satisfies groups and time together', () => {
    const drifting = orders.map((row, at) => ({ ...row, customer: `c${Math.floor(((7 * at) % 200) / 2)}`, y: ((7 * at) % 200) + row.y }))
    expect(holdOut(tableOf(drifting)).rule).toMatchObject({ kind: 'last', time: 'day', column: 'customer' })
  })

  it('satisfies copies and time together', () => {
    const again = orders.map(({ day }, at) => ({ day, size: Math.sin(at % 200), price: Math.cos(at % 200), y: at % 2 }))
    const { rule, train, test } = holdOut(tableOf(again.map((row, at) => ({ ...row, day: new Date(1.7e12 + 864e5 * at).toISOString() }))))
    const sizes = (rows: typeof train) => new Set(rows.features.values.filter((_, at) => at % 3 === 1))
    expect([rule, sizes(train).isDisjointFrom(sizes(test!))]).toEqual([expect.objectContaining({ time: 'day', isDistinct: true }), true])
  })

  it('stops for groups that cross', () => {
    const effect = (at: number) => Math.sin(at * at)
    const rows = Array.from({ length: 3000 }, (_, at) => ({
      customer: at % 307,
      employee: at % 211,
      y: effect(at % 307) + effect(400 + (at % 211)),
    }))
    expect(() => holdOut(tableOf(rows))).toThrow('the groups of customer and employee cross')
  })

  it('stays random for ordinary categories, frequent cases and births', () => {
    const rows = Array.from({ length: 2000 }, (_, at) => ({ city: `c${at % 30}`, zone: `z${(at % 30) >> 1}`, y: Math.sin(at % 30) }))
    const born = orders.map(({ day }, at) => ({ birth_date: day, size: at % 7, y: Date.parse(day) / 1e9 }))
    expect([rows, born].map((each) => holdOut(tableOf(each)).rule.kind)).toEqual(['random', 'random'])
  })

  it('stays random for a sorted target, many zeros, and routes with several flights', () => {
    const sorted = Array.from({ length: 900 }, (_, at) => ({
      colour: `shade ${at % 30}`,
      size: Math.sin(at * at),
      y: at < 450 ? 'a' : 'b',
    }))
    const zeros = sorted.map(({ size }, at) => ({ size, rooms: at % 2 ? 0 : at % 100, y: at % 2 ? 'a' : 'b' }))
    const flights = sorted.map(({ size }, at) => ({ from: `port ${at % 300}`, miles: 7 * (at % 300), y: size }))
    expect([sorted, zeros, flights].map((rows) => holdOut(tableOf(rows)).rule.kind)).toEqual(['random', 'random', 'random'])
  })

  it('finds the small groups of a long table', () => {
    const rows = Array.from({ length: 200_000 }, (_, at) => ({
      unit_id: (at * 7919) % 50_021,
      x: at % 13,
      y: Math.sin(((at * 7919) % 50_021) ** 2),
    }))
    expect(holdOut(tableOf(rows)).rule).toMatchObject({ kind: 'by', column: 'unit_id' })
  })

  it('keeps copies of images together', () => {
    const features = Float32Array.from({ length: 90 * 64 }, (_, at) => Math.sin((at % (30 * 64)) ** 2))
    expect(holdOut(data.fromArrays({ features, shape: [90, 8, 8] })).rule.kind).toBe('distinct')
  })

  it('keeps the persons and the copies of files together', slow, async () => {
    const files = Array.from({ length: 60 }, (_, at) => ({ file: `${at}.png`, patient: `P${at % 20}`, label: at % 20 < 9 ? 'cat' : 'dog' }))
    for (const [at, { file }] of files.entries())
      await sharp({ create: { width: 16, height: 16, channels: 3, background: { r: 12 * (at % 20), g: 0, b: 0 } } }).toFile(file)
    const splitOf = async (rows: readonly Row[]) =>
      (await runFile(write('files.csv', rows), { target: 'label', until: { steps: 2 }, onNote() {} })).summary.judgement!.split.rule
    expect([await splitOf(files), await splitOf(files.map(({ patient: _, ...row }) => row))]).toEqual(['by:patient', 'distinct'])
  })

  it('follows the groups of a cross-validation', async () => {
    const rows = patients().map(({ patient: _, ...row }) => row)
    const groups = patients().map(({ patient }) => patient!)
    await expect(crossValScore(new GaussianNB(), tableOf(rows), { groups, cv: new KFold({ shuffle: true }) })).rejects.toThrow(
      'cv ignores groups',
    )
  })
})

describe('a run', () => {
  const rare = relatedRows['paths']!.draw({ seed: 1, task: 'classes' }).map(({ file: _, ...row }, at) => ({
    ...row,
    y: at % 20 ? 'ok' : 'fraud',
  }))

  it('names its verdict, and the classes that it never finds', async () => {
    const { stdout } = await tutti('run', '--data', write('rare.csv', rare), '--epochs', '2', '--out', 'rare')
    expect(stdout.replaceAll('\n', ' ')).toMatch(
      /Verdict: The model is no better than the baseline.*It finds no row of the rare class 'fraud'/,
    )
  })

  it('splits and judges several targets', async () => {
    const rows = relatedRows['shuffled samples']!.draw({ seed: 1, task: 'values' }).map((row) => ({
      ...row,
      z: Math.sin(99 * Number(row.y)),
    }))
    const { summary } = await runFile(write('two.csv', rows), { ...quiet, target: 'y,z', until: { epochs: 10 } })
    expect([summary.judgement!.split.rule, isPraise(summary.judgement!.verdict)]).toEqual(['by:probe', false])
  })

  it('keeps random rows with differential privacy', slow, async () => {
    const { stderr } = await tutti(
      'run',
      '--data',
      write('private.csv', patients()),
      '--system',
      'fl-dp',
      '--steps',
      '1',
      '--out',
      'private',
    )
    expect([readRun('private').summary.judgement!.split, stderr]).toEqual([{ rule: 'random' }, expect.not.stringContaining('split is')])
  })

  it('fails if its loss has exploded', async () => {
    const file = write('lines.csv', relatedRows['sorted ids']!.draw({ seed: 1, task: 'values', signal: 2 }))
    const failed = await tutti(
      'run',
      '--data',
      file,
      '--model',
      'mlp:64,64',
      '--learning-rate',
      '100',
      '--epochs',
      '3',
      '--out',
      'exploded',
    )
    expect(failed).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('the loss has grown from') })
  })

  it('stops if the labels are the tokens', async () => {
    const tokens = Int32Array.from({ length: 40 * 8 }, (_, at) => (at * 7) % 11)
    const rows = data.fromArrays({ features: tokens, target: tokens, shape: [40, 8], targetWidth: 8 })
    const model = nn.transformerLm({ vocabulary: 11, steps: 8, width: 8, heads: 1, layers: 1 })
    await expect(train({ model, data: rows, optimizer: optim.adam(), until: { steps: 1 } })).rejects.toThrow('the labels equal the input')
  })
})

it('a target with one class stops a fit', async () => {
  await expect(autofit(tableOf(patients().map((row) => ({ ...row, y: 'no' }))), forest)).rejects.toThrow('expected at least two classes')
})

describe('an evaluation', () => {
  const draw = (seed: number) => relatedRows['sorted ids']!.draw({ seed, task: 'values', signal: 2 })
  const verdictOn = async (name: string, rows: readonly Row[]) =>
    (await evaluateFile('known', write(name, rows), { out: 'judged', onNote() {} }))['verdict']

  it('gives no verdict on rows that the model has seen, whatever the file is called', async () => {
    await autofit(write('known.csv', draw(1)), { ...quiet, ...forest, refit: true, out: 'known' })
    expect(await verdictOn('part.csv', draw(1).slice(200, 350))).toMatchObject({
      code: 'untested',
      text: expect.stringContaining('has learned from'),
    })
    expect(await verdictOn('known.csv', draw(2))).toMatchObject({ code: 'better' })
  })

  it('counts the visits of a patient as one case', async () => {
    await autofit(write('ward.csv', patients()), { ...quiet, ...forest, out: 'ward' })
    const { interval } = await evaluateFile('ward', write('new-ward.csv', patients(2)), { out: 'wards', onNote() {} })
    // 200 coins have an interval of 14 points, and 1,000 coins one of 6.
    expect((interval as number[])[1]! - (interval as number[])[0]!).toBeCloseTo(0.14, 1)
  })

  it('uses the weights of the fit', async () => {
    const weighted = (seed: number) => draw(seed).map(({ y, ...row }, at) => ({ ...row, w: at % 4 ? 1 : 0, y: at % 4 ? y! : 50 }))
    await autofit(write('weighted.csv', weighted(1)), { ...quiet, estimator: 'ridge', weight: 'w', out: 'weighted' })
    const scored = (options = {}) => evaluateFile('weighted', write('other.csv', weighted(2)), { out: 'weights', onNote() {}, ...options })
    expect([(await scored())['r2'], (await scored({ weight: 'none' }))['r2']].map((r2) => (r2 as number) > 0.7)).toEqual([true, false])
  })
})
