import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { data, loadModel, runWorkload } from '../../dist/index.js'
import { rng } from '../../src/base/rng.ts'
import { upTo } from '../../src/base/up-to.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'
import { serve } from './start-server.ts'

const folder = tempFolder('nodes')
const random = rng(1)
const clubs = ['chess', 'golf', 'judo']
/** Each of 300 people knows four others of the same club. */
const pairs = upTo(1200).map((at) => [at % 300, (at + 3 * (1 + random.integer(99))) % 300])

const [nodes, edges, out] = ['nodes.csv', 'edges.csv', 'run'].map((name) => join(folder, name)) as [string, string, string]

let resumed: { score: { value: number } }
beforeAll(async () => {
  writeFileSync(
    nodes,
    `age,id,club\n${upTo(290)
      .map((node) => [20 + (node % 7), node, node < 3 ? '' : clubs[node % 3]])
      .join('\n')}\n`,
  )
  writeFileSync(edges, `from,to\n${pairs.join('\n')}\n`)
  expect(await tutti('run', '--data', nodes, '--edges', edges, '--steps', '20', '--out', out)).toMatchObject({ exitCode: 0 })
  resumed = JSON.parse((await tutti('run', '--resume', out, '--steps', '60', '--json')).stdout)
})

it('finds the classes of nodes that have none, also after a resume', async () => {
  expect(resumed.score.value).toBe(1)
  expect((await tutti('predict', out, nodes, '--keep', 'id')).stdout).toMatch(/^0,chess,.*\n1,golf,.*\n2,judo,/m)
  expect((await tutti('run', '--data', nodes, '--edges', edges, '--ignore', 'id', '--out', `${out}2`)).stderr).toContain(
    'age does not name the nodes',
  )
  await using model = loadModel(out)
  const notes: string[] = []
  const [known] = await model.predictRows([{ id: 299 }, { id: 'new' }], { onNote: (text) => notes.push(text) })
  expect([known!.prediction, notes.length]).toEqual(['judo', 1])
})

it('serves and scores that model', slow, async () => {
  const later = join(folder, 'later.csv')
  writeFileSync(later, 'id,club\n297,chess\n298,golf\n299,chess\n')
  const { accuracy } = JSON.parse((await tutti('evaluate', out, later, '--out', `${out}-scores`, '--json')).stdout)
  expect(accuracy).toBeCloseTo(2 / 3)
  const { child, post } = await serve(out)
  onTestFinished(() => void child.kill())
  expect((await post([{ id: 298 }])).predictions).toMatchObject([{ classes: [{ class: 'golf' }] }])
})

it('scores at chance if the edges say nothing, although every node has two rows', slow, async () => {
  const rows = upTo(300).map((id) => ({ id, coin: random.integer(2) ? 'heads' : 'tails' }))
  const [train] = data.split(data.fromRecords([...rows, ...rows], { target: 'coin' }), { test: 0.6 })
  const { summary } = await runWorkload(train, { edges: await data.readEdges(pairs), workers: 2 })
  expect(summary.finalMetric).toBeLessThan(0.65)
})

it.each(['unknown', '-1'])('never learns the mark %s as a class', slow, async (mark) => {
  const marked = join(folder, 'marked.csv')
  writeFileSync(marked, ['id,club', ...upTo(300).map((node) => [node, node % 4 ? mark : clubs[node % 3]])].join('\n'))
  const run = ['run', '--data', marked, '--edges', edges, '--steps', '60', '--out', `${out}${mark}`]
  const [advice] = /--missing-values=[^;]+/.exec((await tutti(...run)).stderr)!
  await tutti(...run, advice)
  expect((await tutti('predict', `${out}${mark}`, marked, '--keep', 'id')).stdout).toMatch(/^0,chess,.*\n1,golf,.*\n2,judo,/m)
})

/** The accuracy on the nodes that have no class in the table. */
async function accuracyOn(rows: readonly object[], links: readonly number[][], classOf: (node: number) => string): Promise<number> {
  const table = data.fromRecords(rows, { target: 'club', unlabelled: 'keep' })
  const run = join(folder, `few-${random.integer(1e9)}`)
  await runWorkload(table, { edges: await data.readEdges(links), workers: 1, out: run })
  await using model = loadModel(run)
  const unknown = upTo(rows.length).filter((node) => !('club' in rows[node]!))
  const answers = await model.predictRows(unknown.map((id) => ({ id })))
  return answers.filter(({ prediction }, at) => prediction === classOf(unknown[at]!)).length / unknown.length
}

it.each([
  ['alike', 3, 0.2],
  ['not alike', 1, 0.6],
])('learns from 30 known nodes with words, if neighbours are %s', slow, async (_, step, ownShare) => {
  const links = upTo(900).map((at) => [at % 600, (at + (at % 5 ? step : 1) * (1 + random.integer(199))) % 600])
  const rows = upTo(600).map((id) => {
    const words = upTo(10).map(() => (random.uniform() < ownShare ? 3 * random.integer(15) + (id % 3) : random.integer(200)))
    const counts = Object.fromEntries(upTo(200).map((word) => [`w${word}`, Number(words.includes(word))]))
    return { id, ...counts, ...(id < 30 && { club: clubs[id % 3] }) }
  })
  expect(await accuracyOn(rows, links, (node) => clubs[node % 3]!)).toBeGreaterThan(0.85)
})

it('finds 300 classes, which share the places of 64', slow, async () => {
  const links = upTo(12_000).map((at) => [at % 3000, (at + 300 * (1 + random.integer(9))) % 3000])
  const rows = upTo(3000).map((id) => ({ id, ...(id < 2400 && { club: `c${id % 300}` }) }))
  expect(await accuracyOn(rows, links, (node) => `c${node % 300}`)).toBeGreaterThan(0.95)
})

it('takes the names from the column that --nodes names', slow, async () => {
  const named = join(folder, 'named.csv')
  writeFileSync(named, ['id,person,club', ...upTo(300).map((node) => [299 - node, node, node < 3 ? '' : clubs[node % 3]])].join('\n'))
  await tutti('run', '--data', named, '--edges', edges, '--nodes', 'person', '--ignore', 'id', '--steps', '60', '--out', `${out}-named`)
  expect((await tutti('predict', `${out}-named`, named, '--keep', 'person')).stdout).toMatch(/^0,chess,.*\n1,golf,.*\n2,judo,/m)
})

it.each([
  ['vectors', (node: number) => upTo(12).map((at) => Number(at === node % 3 || (at > 2 && (node >> (at - 3)) % 2 === 1)))],
  ['numbers of words', (node: number) => [node % 3, ...upTo(9).flatMap((at) => ((node >> at) % 2 ? at + 3 : []))]],
])('reads the features of PyTorch Geometric, as %s', slow, async (name, listOf) => {
  const [table, strangers] = [join(folder, `${name}.txt`), join(folder, 'strangers.csv')]
  writeFileSync(table, ['node_id\tfeature\tlabel', ...upTo(300).map((node) => `${node}\t${listOf(node)}\t${node % 3}`)].join('\n'))
  writeFileSync(
    strangers,
    `from,to\n${upTo(600)
      .map((at) => `${at % 300},${random.integer(300)}\n`)
      .join('')}`,
  )
  const { stdout, stderr } = await tutti('run', '--data', table, '--edges', strangers, '--out', `${out}-${name}`, '--json')
  expect(JSON.parse(stdout).score?.value, stderr).toBeGreaterThan(0.95)
})
