/** A script that names a file gets the defaults, the findings and the model of the command, for every task. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import sharp from 'sharp'
import { beforeAll, describe, expect, it } from 'vitest'
import { autofit, data, evaluateFile, explainFile, predictFile, runFile, runWorkload } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { withWarnings } from '../estimators/with-warnings.ts'
import { workingFolder } from '../working-folder.ts'

workingFolder('scripts-and-commands')

function write(name: string, header: string, count: number, rowOf: (at: number) => string): void {
  writeFileSync(name, `${[header, ...Array.from({ length: count }, (_, at) => rowOf(at))].join('\n')}\n`)
}

const day = (at: number) => new Date(Date.UTC(2025, 0, 1 + at)).toISOString().slice(0, 10)

beforeAll(async () => {
  const person = (at: number) => `${400_000_001 + at},0${2134 + (at % 3)},${at === 7 ? -99_999 : 20 + (at % 41)},$${(at * 7) % 90}.5`
  write('people.csv', 'id,zip,age,price,buys', 200, (at) => `${person(at)},${(at * 7) % 90 > 40 ? 'yes' : 'no'}`)
  write('spent.csv', 'id,zip,age,price,spent', 200, (at) => `${person(at)},${((at * 7) % 90) * 2 + (at % 5) / 4}`)
  write('sales.csv', 'shop,day,units', 160, (at) => `00${at % 2},${day(at >> 1)},${10 + ((at >> 1) % 7) + (at % 2)}`)
  write('results.csv', 'query,clicks,grade', 240, (at) => `q${at % 30},${(at * 7) % 11},${((at * 7) % 11) >> 2}`)
  write('edges.csv', 'from,to', 240, (at) => `n${at % 60},n${((at % 60) + 1 + Math.floor(at / 60)) % 60}`)
  write('nodes.csv', 'id,size,group', 60, (at) => `n${at},${at % 7},${at < 30 ? 'a' : 'b'}`)
  write('pairs.csv', 'question,answer', 40, (at) => `say ${at % 9} and ${at % 4} now,it is ${at % 9} with ${at % 4}`)
  for (let at = 0; at < 12; at++) {
    const shade = at % 2 ? 'light' : 'dark'
    mkdirSync(`photos/${shade}`, { recursive: true })
    const background = { r: 200 * (at % 2) + at, g: 9, b: 9 }
    await sharp({ create: { width: 16 + at, height: 16, channels: 3, background } }).toFile(`photos/${shade}/${at}.png`)
  }
})

const flagsOf = (options: object): string[] => Object.entries(options).flatMap(([name, value]) => [`--${name}`, String(value)])

/** Runs a command. Returns its JSON document and its notes. */
async function command(...args: string[]) {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stderr).toBe(0)
  return { result: JSON.parse(stdout), notes: stderr }
}

/** Runs a script. Returns its result, and its notes. */
async function script<Result>(call: (options: { onNote(text: string): void }) => Promise<Result>) {
  const notes: string[] = []
  return { result: await call({ onNote: (text) => void notes.push(text) }), notes }
}

/** Predicts with the command's model through the command, and with the script's model through a script. */
async function expectSameAnswers(name: string, file: string): Promise<void> {
  await command('predict', `${name}-command`, file, '-o', 'command.csv')
  await predictFile(`${name}-script`, file, 'script.csv', { onNote() {} })
  expect(readFileSync('script.csv', 'utf8')).toBe(readFileSync('command.csv', 'utf8'))
}

describe('tutti fit and autofit', () => {
  it.each([
    ['classes', 'people.csv', { estimator: 'logistic-regression' }, 'not used as a feature'],
    ['values', 'spent.csv', { estimator: 'ridge', task: 'values' }, 'not used as a feature'],
    ['forecast', 'sales.csv', { estimator: 'ridge', target: 'units', time: 'day', by: 'shop', horizon: 3 }],
    ['ranking', 'results.csv', { estimator: 'ridge', task: 'ranking', within: 'query' }],
    ['links', 'edges.csv', { estimator: 'logistic-regression', task: 'links' }, 'the graph has 60 nodes'],
  ])('agree on %s', async (name, file, given, finding?: string) => {
    const options = { ...given, workers: 1 }
    const said = await command('fit', file, ...flagsOf(options), '--out', `${name}-command`)
    const { notes } = await script((more) => autofit(file, { ...options, ...more, out: `${name}-script` } as never))
    for (const note of notes) expect(said.notes).toContain(note)
    if (finding) expect(notes.join()).toContain(finding)
    await expectSameAnswers(name, file)
  })

  it('agree if the script has read the table itself', async () => {
    await command('fit', 'people.csv', '--estimator', 'decision-tree', '--out', 'read-command')
    await autofit(await data.readFile('people.csv'), { estimator: 'decision-tree', out: 'read-script' })
    await expectSameAnswers('read', 'people.csv')
  })
})

describe('tutti run and runFile', () => {
  it.each([
    ['table', 'people.csv', {}, 'age'],
    ['nodes', 'nodes.csv', { edges: 'edges.csv' }, 'names the nodes'],
    ['translation', 'pairs.csv', { task: 'text' as const, target: 'answer' }],
    ['media', 'photos', {}],
    ['fine-tuning', 'people.csv', { model: 'table-command' }],
  ])('agree on %s', async (name, file, options, finding?: string) => {
    const said = await command('run', '--data', file, ...flagsOf(options), '--steps', '3', '--out', `${name}-command`)
    const { result, notes } = await script((more) => runFile(file, { ...options, ...more, until: { steps: 3 }, out: `${name}-script` }))
    for (const note of notes) expect(said.notes).toContain(note)
    if (finding) expect(notes.join()).toContain(finding)
    expect(result.summary.score).toEqual(JSON.parse(readFileSync(`${name}-command/summary.json`, 'utf8')).score)
    await expectSameAnswers(name, file)
  })

  it('has the findings of runWorkload', async () => {
    const rows = await data.readFile('people.csv')
    const { warnings } = await withWarnings(() => runWorkload(rows, { until: { steps: 1 } }))
    expect(warnings.join()).toMatch(/age.*99,?999/)
  })
})

describe('a saved model', () => {
  it.each([
    ['classes', 'people.csv'],
    ['values', 'spent.csv'],
    ['ranking', 'results.csv'],
    ['media', 'photos'],
  ])('for %s gets the same evaluation', async (name, file) => {
    const { result } = await command('evaluate', `${name}-command`, file, '--out', 'scores.html')
    const own = await evaluateFile(`${name}-command`, file, { out: 'scores.html', onNote() {} })
    expect({ ...JSON.parse(JSON.stringify(own)), stages: [] }).toEqual({ ...result, stages: [] })
  })

  it.each([[['people.csv']], [[]]])('gets the same explanation of %j', async (files) => {
    const { result } = await command('explain', 'classes-command', ...files)
    expect(JSON.parse(JSON.stringify(await explainFile('classes-command', files[0], { onNote() {} })))).toEqual(result)
  })
})
