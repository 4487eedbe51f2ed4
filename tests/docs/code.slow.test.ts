/**
 * Runs every TypeScript example of the manual. reader.ts defines the names that examples take from the surrounding text. A hidden note
 * before the block provides anything else:
 *
 *   <!-- given
 *   const rows = …                       // runs first; the example replaces a line `// example`, or follows
 *   //! { epochs: 2 } -> { steps: 2 }    // less work for the test
 *   -->
 *
 * The test replaces `…` in an example with the properties of `given`, or removes it.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { trainSpec } from '../../dist/experiments/workloads/run.js'
import { type data, readRun, type RunOptions, type RunRecord, type TuttiError, workloads } from '../../dist/index.js'
import { systems } from '../../dist/systems/index.js'
import { rowsOf, smallOf } from '../contracts/systems-runs.ts'
import { hasData } from '../has-data.ts'
import { release } from '../slow.ts'
import { type Block, blocksOf, pages } from './pages.ts'
import { giveNames } from './reader.ts'
import { enterSandbox, withTinyModels } from './sandbox.ts'
import { whereIs } from '../../dist/data/registry/load.js'

let folder: string
beforeAll(async () => {
  folder = await enterSandbox('manual-code')
  await giveNames()
})

const examples = pages
  .flatMap((page) => blocksOf(page).map((block) => ({ ...block, name: `${page.path}:${block.line}` })))
  // tests/examples runs the files whose code a page shows.
  .filter(({ language, note }) => language === 'ts' && !note.startsWith('code of '))

/** The example as a module. */
function moduleOf({ code, note }: Block): string {
  const given = note.replace(/^given\n?/, '')
  let text = code
  for (const [, from = '', to = ''] of given.matchAll(/^\/\/! (.*) -> (.*)$/gm)) {
    expect(text, 'the note replaces something that the example does not have').toContain(from)
    text = text.replaceAll(from, to)
  }
  text = text
    .replaceAll('{ …', '{ ...given')
    .replaceAll(/^( *)…,$/gm, '$1...given,')
    .replaceAll(', … }', ', ...given }')
    .replaceAll(', …]', ']')
    .replaceAll(/^ *…$/gm, '')
  const before = given.replaceAll(/^\/\/! .*$/gm, '')
  return before.includes('// example') ? before.replace('// example', () => text) : `${before}\n${text}`
}

const listed = [
  ...new Set(examples.flatMap(({ code }) => Array.from(code.matchAll(/data\.load\('([\w-]+)'/g), ([, id]) => id as data.DatasetId))),
]
const missing = (await Promise.all(listed.map(async (id) => ({ id, ...(await whereIs(id)) })))).filter(({ found }) => !found)

describe('code of the manual', () => {
  const runs = async (block: (typeof examples)[number]): Promise<void> => {
    // Without its files a listed dataset would be downloaded: no test depends on the internet.
    if (missing.some(({ id }) => block.code.includes(`data.load('${id}'`))) return
    const file = join(folder, `${block.name.replaceAll(/[/:]/g, '-')}.ts`)
    writeFileSync(file, `${withTinyModels(moduleOf(block))}\nexport {}\n`)
    await import(file)
  }
  const isHowTo = ({ name }: { readonly name: string }): boolean => name.startsWith('docs/how-to/')
  it.each(examples.filter((block) => !isHowTo(block)))('$name runs', runs)
  it.each(examples.filter(isHowTo))('$name runs', runs)
})

type StoppedRun = TuttiError & { readonly record?: RunRecord }

describe('the call on the page of each system', () => {
  const textOf = (id: string): string => pages.find(({ path }) => path === join('docs/systems', `${id}.md`))?.text ?? ''

  const resultOf = async (id: string, code: string): Promise<unknown> => {
    const file = join(folder, `run-${id}.ts`)
    writeFileSync(file, code)
    return ((await import(file)) as { result: unknown }).result
  }

  it.for(Object.keys(systems))('plans %s', async (id, { skip }) => {
    const small = smallOf(systems[id]!)
    skip(small.isMissing === true, 'its dataset is missing')
    const workload = workloads[small.workload]!
    const rows = await rowsOf(systems[id]!)
    const network = workload.kind === 'deep' && { ...workload, model: small.model ?? workload.model }
    const spec = network && trainSpec(network, { system: id }, rows)
    const given = spec && { ...spec, system: undefined, ...(small.rows && small.options.train) }

    const [, name, options] = /^In code: .*`(train|fit)\((.*)\)`/m.exec(textOf(id)) ?? []
    const code = `export const result = (given, data, listeners) => ${name}(${options?.replace('…', '...given')}, listeners)`
    const call = (await resultOf(`planned-${id}`, code)) as (...args: unknown[]) => Promise<unknown>
    // The preflight follows all checks of the options and the rows.
    const stop = new AbortController()
    const listeners: RunOptions = { signal: stop.signal, onEvent: ({ type }) => void (type === 'preflight' && stop.abort()) }
    const { code: ended, message, record } = (await call(given, rows, listeners).catch((error: unknown) => error)) as StoppedRun
    expect([ended, record?.config.system], message).toEqual(['ABORT', id])
  })

  const firstCalls = Object.keys(systems).map((id) => ({ id, call: /^In code: `(.*?)`/m.exec(textOf(id))?.[1] as string }))
  const complete = firstCalls.filter(({ call }) => !call.startsWith('fit(') && !call.includes('…'))
  const explaining = complete.filter(({ id }) => systems[id]?.family === 'explain')

  it.for(complete.filter((each) => !explaining.includes(each)))('runs $id', release, async ({ id, call }, { skip }) => {
    const { data: own, dataOptions } = workloads[systems[id]!.workloads[0]!]!
    const dataset = (otherDatasets[id] ?? own) as data.DatasetId
    const needsRows = call.includes('(rows')
    skip(needsRows && !(await hasData(dataset)), 'its dataset is missing')
    // With more rows, svm-ke takes seconds to converge.
    const numRows = id === 'svm-ke' ? 40 : 300
    const given = needsRows
      ? `const rows = await data.load('${dataset}', ${JSON.stringify({ ...dataOptions, rows: numRows })})`
      : otherArguments
    const brief = call.replace(/until: \{.*?\}/, 'until: { steps: 200 }').replace(/ \}\)$/, `, out: 'runs/call-${id}' })`)
    await resultOf(id, `${given}\nexport const result = await ${brief}`)
    expect(readRun(`runs/call-${id}`)).toMatchObject({ config: { system: id }, summary: { status: 'done' } })
  })

  it.each(explaining)('explains all columns with $id', async ({ id, call }) => {
    const given = `const rows = digits\nconst model = await new ${id === 'ig' ? 'MLP' : 'RandomForest'}Classifier().fit(rows)`
    const result = await resultOf(id, `${given}\nexport const result = await ${call}`)
    const entries = (Array.isArray(result) ? result : (result as { importances: unknown }).importances) as { column: string }[]
    expect(new Set(entries.map(({ column }) => column)).size).toBe(8)
  })
})

/** An estimator gets rows of the default workload of the system, except for these, whose target does not suit it. */
const otherDatasets: Readonly<Record<string, string>> = { 'lin-newton': 'linear', 'lin-terascale': 'twonorm' }

/** Defines the arguments of the calls that fit no estimator. */
const otherArguments = `
const a = Array.from({ length: 8 }, (_, i) => Array.from({ length: 8 }, (_, j) => i - j))
const [b, text, texts] = [a, 'to be or not to be', ['to be or not', 'to see or not']]
const rows = await data.readCsv('partly-labelled.csv', { target: 'income', unlabelled: 'keep' })
const model = new Pipeline(['auto', new LogisticRegression()])
writeFileSync('rows.csv', 'a,y\\n' + '1,0\\n2,1\\n'.repeat(50))`
