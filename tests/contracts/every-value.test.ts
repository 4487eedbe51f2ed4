/** Every value of a file arrives, or tutti stops with the flag that decides it. Each case once gave a wrong answer. */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { autofit, data, LinearSVC, load, loadPretrained, nn, optim, Ridge, stream, train } from '../../dist/index.js'
import { parquetWriteBuffer } from 'hyparquet-writer'
import sharp from 'sharp'
import { tutti } from '../cli/run-command.ts'
import { workingFolder } from '../working-folder.ts'

workingFolder('every-value')

function write(name: string, header: string, count: number, rowOf: (at: number) => string, end = ''): string {
  writeFileSync(name, `${[header, ...Array.from({ length: count }, (_, at) => rowOf(at))].join('\n')}\n${end}`)
  return name
}

const fitted = (file: string, ...flags: string[]) =>
  tutti('fit', file, '--task', 'values', '--estimator', 'linear-regression', '--out', `of-${file}`, '--force', ...flags)

/** The prediction for one cell of the column x. It must be the same from a script and from a file. */
async function answer(file: string, x: string): Promise<number> {
  const [{ prediction }] = await (await load(`of-${file}`)).predictRows([{ x }], { onNote() {} })
  const { stdout } = await tutti(
    'predict',
    `of-${file}`,
    write('new.csv', 'x', 1, () => `"${x}"`),
    '--json',
  )
  expect(JSON.parse(stdout).predictions[0].values[0]).toBeCloseTo(prediction as number, 2)
  return prediction as number
}

async function expectRefusal(file: string, x: string, cause: string): Promise<void> {
  await expect((await load(`of-${file}`)).predictRows([{ x }])).rejects.toThrow(cause)
  const { exitCode, stderr } = await tutti(
    'predict',
    `of-${file}`,
    write('new.csv', 'x', 1, () => `"${x}"`),
  )
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(cause)])
}

describe('numbers with more than digits', () => {
  it.each([
    ['a unit', (x: number) => `${x}.5kg`, '120.5 kg', 120.5, '500g'],
    ['a currency', (x: number) => `$${x}.5`, '$120.5', 120.5, '¥500'],
    ['brackets', (x: number) => (x % 3 ? `${x}.5` : `(${-x}.5)`.replace('(-', '(')), '(31.16)', -31.16],
    ['bounds', (x: number) => (x === 100 ? '>100.5' : x === 1 ? '<1.5' : `${x}.5`), '>200', 200],
  ])('are read with %s', async (name, textOf, text, value, other?: string) => {
    const numberAt = (x: number) => (name === 'brackets' && x % 3 === 0 ? -x - 0.5 : x + 0.5)
    const file = write(`${name.split(' ').at(-1)}.csv`, 'x,y', 100, (at) => `${textOf(at + 1)},${2 * numberAt(at + 1)}`)
    expect((await fitted(file)).exitCode).toBe(0)
    expect(await answer(file, text)).toBeCloseTo(2 * value, 1)
    if (other) await expectRefusal(file, other, `got '${other}'`)
  })

  it('stop for several units', async () => {
    const file = write('mixed.csv', 'x,y', 40, (at) => `${at + 1}${at % 2 ? 'kg' : 'lb'},${at}.5`)
    expect(await fitted(file)).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(/several units.*lb and kg.*--categorical x/) })
    expect((await fitted(file, '--categorical', 'x')).exitCode).toBe(0)
  })

  it('stay categories if they are few', async () => {
    const { categories } = await data.readFile(write('nets.csv', 'x,y', 40, (at) => `${3 + (at % 3)}G,${at}`))
    expect(categories).toEqual([['3G', '4G', '5G']])
  })
})

it('stops while both decimal separators fit', async () => {
  const file = write('german.csv', 'x;y', 60, (at) => `${(700 + 13 * at).toLocaleString('de')};${at}`)
  expect(await fitted(file)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/--decimal \. reads 1\.012, and --decimal , reads 1012/),
  })
  expect((await fitted(file, '--decimal', ',')).exitCode).toBe(0)
  expect(await answer(file, '1.350')).toBeCloseTo(50, 2)
})

describe('a last row that is called a total', () => {
  const rowOf = (at: number) => `shop ${at % 5},${at},${2 * at}.5`

  it('is left out if it has the sums', async () => {
    const { rows, categories } = await data.readFile(write('total.csv', 'shop,x,y', 40, rowOf, 'Total,780,1580\n'))
    expect([rows, categories![0]!.length]).toEqual([40, 5])
  })

  it('needs a decision otherwise', async () => {
    const file = write('mean.csv', 'shop,x,y', 40, rowOf, 'Total,19.5,39.5\n')
    expect(await fitted(file)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('--rows 40 leaves it out, and --rows 41 reads it'),
    })
    expect((await data.readFile(file, { rows: 41 })).rows).toBe(41)
  })
})

describe('a forecast', () => {
  const day = (at: number) => new Date(Date.UTC(2025, 0, 1 + at)).toISOString().slice(0, 10)
  const forecast = (file: string, ...flags: string[]) =>
    tutti('fit', file, ...'--target units --time day --horizon 2 --estimator ridge --force --out'.split(' '), `of-${file}`, ...flags)

  it('stops for single sales', async () => {
    const file = write('sales.csv', 'day,units', 600, (at) => `${day(Math.floor(at / 10))},${1 + (at % 3)}`)
    expect(await forecast(file)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--duplicates sum or mean') })
  })

  it('continues an article whose zeros a spreadsheet has dropped', async () => {
    const file = write('articles.csv', 'article,day,units', 120, (at) => `${['00564', 'A0001'][at % 2]},${day(at >> 1)},${at % 7}`)
    await forecast(file, '--by', 'article')
    const newer = write('newer.csv', 'article,day,units', 2, (at) => `${['564', 'A0001'][at]},${day(60)},3`)
    const { stdout } = await tutti('predict', `of-${file}`, newer)
    expect(stdout.match(/\b0*564\b/g)).toEqual(['00564', '00564'])
  })
})

describe("a row's answer", () => {
  it('does not depend on the date in another row', async () => {
    const file = write('dates.csv', 'x,y', 60, (at) => `${1 + (at % 12)}/${13 + (at % 15)}/2022,${at}.5`)
    await fitted(file)
    await expectRefusal(file, '13/01/2022', '13/01/2022')
  })

  it('is not that of a neighbouring id', async () => {
    const file = write('ids.csv', 'x,y', 40, (at) => `900719925474099${2 + (at % 2)},${at % 2}.5`)
    await fitted(file, '--categorical', 'x')
    await expect((await load(`of-${file}`)).predictRows([{ x: 2 ** 53 }])).rejects.toThrow('lost digits')
  })
})

it.each([
  ['fit', 'fit nightly.csv --estimator ridge', '--seed 2'],
  ['run', 'run --data nightly.csv --model mlp:4 --steps 2', undefined],
])('tutti %s --resume-or-start keeps no model of other rows', async (name, line, otherFlags) => {
  const again = (...flags: string[]) => tutti(...line.split(' '), '--resume-or-start', '--out', `nightly-${name}`, ...flags)
  write('nightly.csv', 'x,y', 40, (at) => `${at % 9},10.5${at % 3}`)
  await again()
  expect(await again()).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('nothing was left to do') })
  if (otherFlags) expect((await again(...otherFlags.split(' '))).stderr).toContain('--seed has changed')
  write('nightly.csv', 'x,y', 40, (at) => `${at % 9},50.5${at % 3}`)
  expect(await again()).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('has changed') })
})

it('predictions do not join their input, and what a killed job has left is no part', async () => {
  mkdirSync('parts')
  const file = write('plain.csv', 'x,y', 40, (at) => `${at % 9},${at % 9}.5`)
  write('parts/a.csv', 'x', 3, String)
  await fitted(file)
  const leftover = write(`parts/b.csv.${hostname()}.${2 ** 22 + 1}.0.tmp`, 'x', 1, String)
  expect((await tutti('predict', `of-${file}`, 'parts', '-o', 'parts/')).stderr).toContain('would become rows of parts')
  expect((await data.readFile('parts', { target: 'none' })).rows).toBe(3)
  await tutti('predict', `of-${file}`, file, '-o', 'parts/b.csv')
  expect([existsSync(leftover), readdirSync('parts')]).toEqual([false, ['a.csv', 'b.csv']])
})

describe('a column in the names of folders', () => {
  const rowsOf = (country: string) => Array.from({ length: 60 }, (_, x) => ({ x, y: x + (country === 'de' ? 0.5 : 500.5) }))
  const contents = {
    csv: (country: string) =>
      `x,note,y\n${rowsOf(country)
        .map(({ x, y }) => `${x},"5"" a,\nb",${y}`)
        .join('\n')}\n\n`,
    parquet: (country: string) =>
      Buffer.from(
        parquetWriteBuffer({
          columnData: (['x', 'y'] as const).map((name) => ({ name, type: 'DOUBLE', data: rowsOf(country).map((row) => row[name]) })),
        }),
      ),
  }

  it.each(['csv', 'parquet'] as const)('is learned and predicted from %s', async (format) => {
    for (const country of ['de', 'us']) {
      mkdirSync(`by-${format}/country=${country}`, { recursive: true })
      writeFileSync(`by-${format}/country=${country}/part-0.${format}`, contents[format](country))
    }
    expect(JSON.parse((await fitted(`by-${format}`, '--json')).stdout).r2).toBeGreaterThan(0.999)
    const { predictions } = JSON.parse((await tutti('predict', `of-by-${format}`, `by-${format}`, '--keep', 'x', '--json')).stdout)
    expect(predictions[61]).toEqual({ kept: { x: '1' }, values: [expect.closeTo(501.5, 1)] })
    expect((await data.readFile(`by-${format}`, { ignore: ['country'] })).featureNames).not.toContain('country')
    await expect(data.readFile(`by-${format}`, { target: 1 })).rejects.toThrow('positions are unclear')
  })
})

it.each(['blank.parquet', 'blank.jsonl'])('an empty text differs from NULL in %s', async (file) => {
  const texts = Array.from({ length: 90 }, (_, at) => ['', null, 'a'][at % 3]!)
  const columnData = [
    { name: 'x', type: 'STRING', data: texts },
    { name: 'y', type: 'DOUBLE', data: texts.map((_, at) => 10.5 * (at % 3)) },
  ] as const
  writeFileSync('blank.parquet', Buffer.from(parquetWriteBuffer({ columnData: [...columnData] })))
  write('blank.jsonl', '', 90, (at) => JSON.stringify({ x: texts[at], y: 10.5 * (at % 3) }))
  await fitted(file)
  const fromScript = await (await load(`of-${file}`)).predictRows([{ x: '' }, { x: null }])
  const { predictions } = JSON.parse((await tutti('predict', `of-${file}`, file, '--json')).stdout)
  for (const at of [0, 1])
    expect([fromScript[at]!.prediction, predictions[at].values[0]]).toEqual(Array(2).fill(expect.closeTo(10.5 * at, 2)))
})

it('NA needs a decision among codes that also have empty fields', async () => {
  const file = write('countries.csv', 'x,y', 60, (at) => `${['DE', 'NA', '', 'FR'][at % 4]},${at % 4}.5`)
  expect(await fitted(file)).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(/--categorical x .* --missing-values NA/) })
  await fitted(file, '--categorical', 'x')
  expect(await answer(file, 'NA')).toBeCloseTo(1.5, 2)
})

it('a script keeps the digits of long ids', async () => {
  const { features } = await data.readCsv(write('long.csv', 'x,y', 40, (at) => `${400_000_001 + (at % 4)},${at}`))
  expect(new Set(features.values).size).toBe(4)
})

it('a bare linear model takes no categories for numbers', async () => {
  const rows = await data.readFile(write('bare.csv', 'x,y', 30, (at) => `${'abc'[at % 3]},${100 * ((at % 3) % 2)}.5`))
  await expect(async () => new Ridge().fit(rows)).rejects.toThrow('has categories')
})

it('yes and Yes are one class, unless the user declares the column', async () => {
  const file = write('answers.csv', 'x,y', 40, (at) => `${at % 2},${['no', 'yes', 'No', 'YES'][at % 4]}`)
  expect((await data.readFile(file)).classes).toEqual(['no', 'yes'])
  expect((await data.readFile(file, { categorical: ['y'] })).classes).toHaveLength(4)
  await tutti('fit', file, '--estimator', 'decision-tree', '--out', 'of-answers')
  expect(JSON.parse((await tutti('evaluate', 'of-answers', file, '--json')).stdout).accuracy).toBe(1)
})

it('a placeholder needs a decision', async () => {
  const file = write('weather.csv', 'x,y', 200, (at) => `${at % 20 === 3 ? -999 : (at % 37) / 2},${at % 37}.5`)
  expect(await fitted(file)).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(/--missing-values=-999,NA .* --numeric x/) })
  await expect(autofit(await data.readFile(file), { estimator: 'ridge' })).rejects.toThrow('placeholder')
  for (const flags of [['--missing-values=-999'], ['--numeric', 'x']]) expect((await fitted(file, ...flags)).exitCode).toBe(0)
})

describe('a new row', () => {
  it('needs the keys that every training row had', async () => {
    const file = write('visits.csv', 'visits,age,y', 60, (at) => `${at % 7},${at % 5 ? at : ''},${at % 7}.5`)
    await fitted(file)
    const model = await load(`of-${file}`)
    await expect(model.predictRows([{ age: 3 }])).rejects.toThrow('write visits: null')
    expect(await model.predictRows([{ visits: 3 }, { visits: null, age: 3 }], { onNote() {} })).toHaveLength(2)
    writeFileSync('absent.jsonl', '{"visits":1,"age":3}\n{"age":3}\n')
    expect((await tutti('predict', `of-${file}`, 'absent.jsonl')).stderr).toContain('write visits: null')
  })

  it('finds the only category that fits in another case', async () => {
    const file = write('regions.csv', 'x,y', 60, (at) => `${['north', 'south', 'east'][at % 3]},${150 - 50 * (at % 3)}.5`)
    await fitted(file)
    expect(await answer(file, 'North')).toBeCloseTo(150.5, 1)
  })

  it('must not contradict the decimal separator of training', async () => {
    const file = write('commas.csv', 'x;y', 60, (at) => `${30 * at},5;${30 * at},5`)
    await fitted(file)
    await expect((await load(`of-${file}`)).predictRows([{ x: '1.250' }, { x: '0.75' }])).rejects.toThrow('two readings')
    writeFileSync('points.csv', 'x\n1.250\n0.75\n')
    expect((await tutti('predict', `of-${file}`, 'points.csv')).stderr).toContain('two readings')
    expect((await tutti('predict', `of-${file}`, 'points.csv', '--decimal', '.')).exitCode).toBe(0)
  })
})

describe('a stream', () => {
  it('learns from rows with a level or a marker among numbers', async () => {
    const rowOf = (at: number) => (at % 10 === 0 ? `3+,${at % 20 ? 'unknown' : 1.5},yes` : `${at % 3},${at % 7}.5,no`)
    const run = await stream({ source: write('levels.csv', 'children,x,y', 600, rowOf), onEvent() {} })
    expect(run).toMatchObject({ rows: 600, badRows: 0, model: { classes: ['yes', 'no'] } })
  })

  it('tells 200 shops apart', async () => {
    const run = await stream({
      source: write('shops.csv', 'shop,y', 8000, (at) => `s${(at * 7) % 200},${((at * 7) % 200) % 2 ? 'a' : 'b'}`),
      onEvent() {},
    })
    expect(run.windowScore).toBeGreaterThan(0.95)
  })

  it('stops at a bad row of a file, and gives that of a live source an empty prediction', async () => {
    const file = write('bad.csv', 'x,y', 30, (at) => (at === 20 ? '1,2,3' : `${at},${at % 2}`))
    await expect(stream({ source: file, onEvent() {} })).rejects.toThrow(/line 22.*--bad-rows skip/)
    expect(await stream({ source: file, badRows: 'skip', onEvent() {} })).toMatchObject({ rows: 30, badRows: 1 })
    const rows: number[] = []
    await stream({
      source: [
        { x: 1, y: 'a' },
        { x: 2, y: 'b' },
        { x: 1e300, y: 'a' },
      ],
      onEvent() {},
      onPrediction: ({ row }) => void rows.push(row),
    })
    expect(rows).toEqual([1, 2, 3])
  })
})

describe('a folder of images', () => {
  it('keeps 16 bits', async () => {
    for (const level of [60, 180]) {
      mkdirSync(`deep/${level}`, { recursive: true })
      await sharp(new Uint16Array(4).fill(level), { raw: { width: 2, height: 2, channels: 1 } })
        .toColourspace('grey16')
        .toFile(`deep/${level}/a.png`)
    }
    const { features } = await data.readFile('deep')
    expect([...new Set(features.values)].map((value) => Math.round(257 * value))).toEqual([180, 60])
  })

  it('is turned upright', async () => {
    mkdirSync('turned/a', { recursive: true })
    await sharp({ create: { width: 4, height: 2, channels: 3, background: 'red' } })
      .withMetadata({ orientation: 6 })
      .toFile('turned/a/a.jpg')
    expect((await data.readFile('turned')).features.shape).toEqual([1, 3, 4, 2])
  })
})

it.each([
  ['a line break in a cell', 'edges.csv', 'from,to,note\na,b,"x\ny"\nb,c,z\n', ['a', 'b', 'c']],
  ["Excel's first line", 'edges.csv', 'sep=,\nfrom,to\na,b\nb,c\n', ['a', 'b', 'c']],
  ['a title', 'edges.csv', 'Our friends\n\nfrom,to\na,b\nb,c\nc,a\n', ['a', 'b', 'c']],
  ['a hash in a name', 'edges.tsv', 'from\tto\na\tApt # 4\na\tb\n', ['Apt # 4', 'a', 'b']],
])('a list of edges may have %s', async (_, file, text, nodes) => {
  writeFileSync(file, text)
  expect((await data.readEdges(file)).vocabulary!.toSorted()).toEqual(nodes)
})

it('NaN names its first layer and row', async () => {
  const model = nn.model('bad', { x: [1] }, ({ x }) => nn.dense(nn.log(nn.relu(x)), 1))
  const rows = data.fromArrays({ features: [[1], [2], [-1], [3]], target: [0.5, 1, 2, 3] })
  const run = train({ model, data: rows, optimizer: optim.sgd({ learningRate: 0.01 }), globalBatchSize: 4, until: { steps: 2 } })
  await expect(run).rejects.toMatchObject({ code: 'DIVERGED', details: { op: 'log', row: 2 } })
})

it('the hinge loss reaches its optimum on columns of very different scales', async () => {
  const waves = Array.from({ length: 100 }, (_, i) => Array.from({ length: 20 }, (_, j) => Math.sin(1 + i * (j + 1.3) + j * j)))
  const x = waves.map((row) => row.map((wave, j) => Math.fround((1 + wave) * 0.2 * 2_250_000 ** (j / 19))))
  const y = waves.map((row) => Math.sign(row.reduce((sum, wave, j) => sum + wave * Math.cos(j), 0)))
  const model = await new LinearSVC({ loss: 'hinge' }).fit(x, y)
  const [w, b] = [[...model.coef_], model.intercept_[0]!]
  const hinges = x.map((row, i) => Math.max(0, 1 - y[i]! * row.reduce((sum, value, j) => sum + value * w[j]!, b)))
  // An independent solver in NumPy gives this optimum.
  expect((Math.hypot(...w, b) ** 2 / 2 + hinges.reduce((sum, each) => sum + each)) / 3.3113593).toBeCloseTo(1, 4)
})

it('a network needs two classes', async () => {
  const { exitCode, stderr } = await tutti(
    'run',
    '--data',
    write('one.csv', 'x,y', 30, (at) => `${at % 7},yes`),
  )
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('at least two classes')])
})

it('the embedding of a long text depends on its end, unless the user asks for a cut', async () => {
  const folder = join(import.meta.dirname, '../golden/pretrained/bert')
  const texts = ['the', 'a'].map((end) => `${'it is good '.repeat(60)}${end}`)
  const areEqual = async (options: object): Promise<boolean> => {
    await using model = await loadPretrained(folder, options)
    const { values, shape } = await model.predict(texts)
    return values.slice(0, shape[1]).join() === values.slice(shape[1]).join()
  }
  expect([await areEqual({}), await areEqual({ maxTokens: 16 })]).toEqual([false, true])
  await expect((await loadPretrained(folder)).predict(['it is good '.repeat(20_000)])).rejects.toThrow('too long')
})

it('a head reads the end of a long text, unless it has learned from cut texts', async () => {
  const folder = join(import.meta.dirname, '../golden/pretrained/bert')
  const long = (end: string) => `${'it is good '.repeat(60)}${end}`
  const areEqual = async (name: string, textOf: (at: number) => string): Promise<boolean> => {
    const file = write(`${name}.csv`, 'text,mood', 40, (at) => `${textOf(at)},${at % 2 ? 'good' : 'bad'}`)
    expect(await tutti('run', '--model', folder, '--data', file, '--epochs', '1', '--out', name)).toMatchObject({ exitCode: 0 })
    const [first, second] = await (await load(name)).predictRows([long('the'), long('a')])
    expect(['good', 'bad']).toContain(first.prediction)
    return JSON.stringify(first) === JSON.stringify(second)
  }
  expect(await areEqual('short', (at) => `it is ${'a '.repeat(at % 9)}good`)).toBe(false)
  expect(await areEqual('long', (at) => long('a '.repeat(at)))).toBe(true)
})

it.each([
  ['999.9', (at: number) => (at % 20 === 3 ? -999.9 : at % 37), '-999.9'],
  ['9999', (at: number) => (at % 20 === 3 ? 9999 : at % 37), '9999'],
  ['many', (at: number) => (at % 5 < 2 ? -999 : at % 37), '-999'],
])('the placeholder %s needs a decision, too', async (name, valueAt, value) => {
  const file = write(`marked-${name}.csv`, 'x,y', 200, (at) => `${valueAt(at)},${at % 37}.5`)
  expect((await fitted(file)).stderr).toContain(`--missing-values=${value},NA`)
  expect((await fitted(file, `--missing-values=${value},NA`)).exitCode).toBe(0)
})

it('a total needs a decision above a mean, and in a part', async () => {
  const rowOf = (at: number) => `shop ${at % 5},${at},${2 * at}.5`
  await expect(data.readFile(write('two.csv', 'shop,x,y', 40, rowOf, 'Total,780,1580\nAverage,19.5,39.5\n'))).rejects.toThrow(
    'rows: 40 leaves',
  )
  mkdirSync('totals')
  for (const name of ['a', 'b']) write(`totals/${name}.csv`, 'shop,x,y', 40, rowOf, 'Total,780,1580\n')
  await expect(data.readFile('totals')).rejects.toThrow('ends with a total')
})

describe('lines that are no rows', () => {
  const rowOf = (at: number) => `shop ${at % 5},${at},${2 * at}.5`
  const clean = async () => (await data.readFile(write('plain.csv', 'shop,x,y', 40, rowOf))).hash
  const streamed = (file: string) => tutti('stream', file, '--target', 'y', '--out', `of-${file}`)

  it.each([
    ['a total without a name', 'shop,x,y', ',780,1580\n'],
    ['a total with another name', 'shop,x,y', 'All shops,780,1580\n'],
    ['a first total', 'shop,x,y\nTotal,780,1580', ''],
    ['units', 'shop,x,y\n,kg,EUR', ''],
    ['units in brackets', 'shop,x,y\nname,[m/s],[-]', ''],
  ])('%s give the rows of a clean file', async (name, header, end) => {
    expect((await data.readFile(write(`${name}.csv`, header, 40, rowOf, end))).hash).toBe(await clean())
  })

  it('are left out of each part, and of predictions', async () => {
    mkdirSync('measured')
    for (const name of ['a', 'b']) write(`measured/${name}.csv`, 'shop,x,y\n,kg,EUR', 40, rowOf)
    expect((await data.readFile('measured')).rows).toBe(80)
    expect(await fitted(write('units.csv', 'shop,x,y\n,kg,EUR', 40, rowOf))).toMatchObject({ exitCode: 0 })
    const lines = (await tutti('predict', 'of-units.csv', 'units.csv', '--keep', 'x')).stdout.trim().split('\n')
    expect([lines.length, lines[0]]).toEqual([40, expect.stringMatching(/^0,/)])
  })

  it('are told from a row with one word, and from a large row', async () => {
    expect((await data.readFile(write('word.csv', 'shop,x,y\nshop 9,sick,3.5', 40, rowOf))).rows).toBe(41)
    expect((await data.readFile(write('large.csv', 'shop,x,y', 40, rowOf, 'shop 1,781,1590\n'))).rows).toBe(41)
  })

  it('stop the reader at a second table', async () => {
    const file = write('second.csv', 'x,z,y', 40, (at) => `${at},${at % 7},${at % 2 ? 'a' : 'b'}`, '\narea,staff,town\n1000,3,Bonn\n')
    await expect(data.readFile(file)).rejects.toThrow('line 43: the line looks like another header')
  })

  it('stop a stream at a total, and at a placeholder', async () => {
    expect((await streamed(write('flow.csv', 'shop,x,y', 40, rowOf, 'Total,780,1580\n'))).stderr).toContain('line 42: the row has the sums')
    const file = write('nines.csv', 'x,y', 60, (at) => `${at % 9 ? at : -999},${at}.5`)
    expect(await streamed(file)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('x seems to have a placeholder') })
  })
})

it('grouped thousands need a decision between tabs', async () => {
  const file = write('german.tsv', 'x\ty', 60, (at) => `${(700 + 13 * at).toLocaleString('de')}\t${at}`)
  await expect(data.readFile(file)).rejects.toThrow('decimal separator is unclear')
})

it.each([
  ['NA', (at: number) => ['DE', 'NA', '', 'FR'][at % 4]],
  ['units', (at: number) => `${at + 1}${at % 2 ? 'kg' : 'lb'}`],
])('a model needs no second decision about %s', async (name, textAt) => {
  const file = write(`decided-${name}.csv`, 'x,y', 60, (at) => `${textAt(at)},${at % 4}.5`)
  await fitted(file, '--categorical', 'x')
  expect((await tutti('evaluate', `of-${file}`, file)).exitCode).toBe(0)
})
