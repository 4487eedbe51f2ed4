/** `tutti evaluate`, and the verdict, the columns and the weights of `tutti fit`. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { slow } from '../slow.ts'
import { tutti } from './run-command.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-evaluate-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const at = (name: string): string => join(folder, name)

function file(name: string, ...lines: string[]): string {
  writeFileSync(at(name), `${lines.join('\n')}\n`)
  return at(name)
}

async function json(...args: string[]): Promise<Record<string, unknown>> {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stderr).toBe(0)
  return JSON.parse(stdout) as Record<string, unknown>
}

const fitTo = (out: string, estimator: string, ...args: string[]) => json('fit', ...args, '--estimator', estimator, '--out', at(out))
const evaluate = (...args: string[]) => json('evaluate', '--out', at('scores'), ...args)
const rows = (line: (size: number, row: number) => string): string[] => Array.from({ length: 200 }, (_, row) => line((row * 7) % 20, row))
const like = (pattern: RegExp) => expect.stringMatching(pattern) as string
const near = (value: number) => expect.closeTo(value, 3) as number

describe('a classifier', () => {
  const table = file('sizes.csv', 'id,big,size,note', ...rows((size, row) => `r${row},${size > 11},${size},a`))
  let fitted: object
  beforeAll(async () => {
    fitted = await fitTo('tree', 'decision-tree', table, '--target', 'big', '--ignore', 'note')
  })

  it('gets a verdict, drivers and a list of its columns', () => {
    expect(fitted).toMatchObject({
      verdict: { code: 'better' },
      drivers: [{ column: 'size', effect: like(/true rises from 0.0 % at \d+ to 100.0 %/) }],
      columns: [{ use: 'dropped', reason: like(/--categorical id/) }, { use: 'number' }, { column: 'note', reason: like(/--ignore/) }],
    })
    expect(readFileSync(at('tree/report.html'), 'utf8')).toMatch(/clearly better.*What drives big.*Scores.*Dropped.*Not tried.*Options/s)
  })

  it.each(['report.html', 'importance.svg'])('has no bar for a dropped column in %s', (name) => {
    expect(readFileSync(at(`tree/${name}`), 'utf8').match(/>(id|size)<\/text>/g)).toEqual(['>size</text>'])
  })

  it('is scored with other spellings, new classes, missing targets and weights', async () => {
    const later = file('later.csv', 'big,w,size', 'TRUE,1,15', '0,2,3', 'false,3,19', 'maybe,4,1', ',,5', 'NA,1,5')
    const warnings = [{ code: 'new-class' }, { code: 'few-rows' }]
    expect(await evaluate(at('tree'), later)).toMatchObject({ rows: 4, skippedRows: 2, accuracy: 0.5, warnings })
    expect(await evaluate(at('tree'), later, '--weight', 'w')).toMatchObject({ accuracy: near(0.3) })
    expect((await tutti('evaluate', at('tree'), later, '--weight', 'w', '--out', at('scores'))).stdout).toContain('sums of weights')
  })

  it('keeps the report of its fit, and gives no verdict on the training file', async () => {
    const before = readFileSync(at('tree/report.html'), 'utf8')
    const expected = { report: at('tree/evaluation.html'), verdict: { code: 'untested' }, drivers: [{ column: 'size' }] }
    expect(await evaluate(at('tree'), table, '--out', at('tree'))).toMatchObject(expected)
    expect((await tutti('evaluate', at('tree'), table, '--out', at('tree/report.html'))).stderr).toContain('would be overwritten')
    expect(readFileSync(at('tree/report.html'), 'utf8')).toBe(before)
  })

  it.each([
    ['size,w\n1,1', 'has no target — expected the column big'],
    ['size,w,big\n1,1,', 'has no targets'],
    ['size,w,big\n1,1,red', 'has no class of the model'],
    ['size,w,big\n1,-1,true', 'invalid weight in row 0'],
    ['size,w,big\n1,0,true', 'has no weights'],
  ])('refuses %j', async (text, message) => {
    expect((await tutti('evaluate', at('tree'), file('bad.csv', text), '--weight', 'w')).stderr).toContain(message)
  })
})

it('describes unique names by their telling words', slow, async () => {
  const table = file('names.csv', 'name,y', ...rows((size, row) => `${size > 9 ? 'Lady' : 'Sir'} Ann Lee${row},${size > 9}`))
  expect((await fitTo('names', 'decision-tree', table))['drivers']).toEqual([
    { column: 'name', effect: "The probability of true is higher in rows with 'lady', and lower in rows with 'sir'." },
  ])
})

it('notes negative predictions of counts', slow, async () => {
  const table = file('counts.csv', 'x,w,y', ...rows((x, row) => `${x},${1 + (row % 3)},${x ** 3 + row}`))
  const { stderr } = await tutti('fit', table, '--estimator', 'ridge', '--weight', 'w', '--out', at('counts'))
  expect(stderr).toContain('some predictions are negative')
})

it('scores a regressor on files of several forms', slow, async () => {
  await fitTo('line', 'linear-regression', file('line.csv', 'x,y', ...rows((x) => `${x},${x / 2}`)), '--save', at('line.onnx'))
  const files = [
    file('plain.csv', '2,1.5', '4,2', '5,', '6,2'),
    file('commas.csv', 'Y;X', '1,5;2', '2;4', ';5', '2;6'),
    file('lines.jsonl', '{"x":2,"y":1.5}', '{"x":4,"y":2}', '{"x":5}', '{"x":6,"y":2}'),
  ]
  for (const model of ['line', 'line.onnx'])
    for (const each of files) expect(await evaluate(at(model), each)).toMatchObject({ rows: 3, mae: near(0.5) })
})

it('weights the held-out scores of a fit', slow, async () => {
  // Of the last 40 rows, the 10 with the weight 7 have the wrong class.
  const lines = rows((size, row) => `${size},${row < 190 ? 1 : 7},${size > 11 === row < 190}`)
  const found = await fitTo(
    'weighted',
    'decision-tree',
    file('weighted.csv', 'size,w,big', ...lines),
    '--weight',
    'w',
    '--split',
    'last:20%',
  )
  expect(found).toMatchObject({ accuracy: near(0.3), weight: 'w', importances: [{ column: 'size' }] })
})

it.each(['searched', 'searched/model.onnx', 'stream', 'network'])('agrees with tutti predict on the model %s', slow, async (name) => {
  const released = join(import.meta.dirname, '../released/0.3.0')
  const [model, table] = [name === 'network' ? at(name) : join(released, name), join(released, 'customers.csv')]
  if (name === 'network') await json('run', '--data', table, '--steps', '20', '--workers', '1', '--out', model)
  const lines = (await tutti('predict', model, table, '--keep', 'stays')).stdout.trim().split('\n')
  const accuracy = near(lines.filter((line) => /^(\w+),\1\b/.test(line)).length / 200)
  expect(await evaluate(model, table)).toMatchObject({ target: 'stays', rows: 200, accuracy })
})

it('names the weekday on which a date raises the target', slow, async () => {
  const lines = rows((_, row) => `${new Date(Date.UTC(2024, 0, 1 + row)).toISOString().slice(0, 10)},${row % 7 === 5 ? 9.5 : 1.5}`)
  const { drivers } = await fitTo('days', 'decision-tree', file('days.csv', 'day,sold', ...lines))
  expect(drivers).toEqual([{ column: 'day', effect: like(/to 9.50 for Saturdays/) }])
})
