/** `tutti clean` removes the rows and ids from what 0.5.0 has stored, and the answers stay those of that release. */
import { chmodSync, cpSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { tutti } from '../cli/run-command.ts'
import { filesIn } from '../contracts/planted.ts'
import { workingFolder } from '../working-folder.ts'
import { like } from './like.ts'
import { questions } from './programs/0.5.0/commands.ts'
import { answerOf } from './programs/0.5.0/outcome.ts'

workingFolder('clean')
const json = (file: string) => JSON.parse(readFileSync(file, 'utf8'))
const withMail = () =>
  ['models', 'stopped', 'comparison', 'suite'].flatMap(filesIn).filter((file) => readFileSync(file).includes('@example'))

async function printed(line: string) {
  const { exitCode, stdout, stderr } = await tutti(...line.split(' '), '--json')
  expect(exitCode, stderr).toBe(0)
  return JSON.parse(stdout)
}

beforeAll(async () => {
  cpSync(join(import.meta.dirname, '0.5.0'), '.', { recursive: true })
  expect(withMail().length).toBeGreaterThan(11)
  await printed('clean models stopped comparison suite')
})

it('leaves no address, and has nothing to do the second time', async () => {
  expect(withMail()).toEqual([])
  const [network, forecaster] = await printed('clean models/network models/forecaster')
  expect(network.changed).toEqual([])
  expect(network.remaining.at(-1).text).toContain('the categories of region (4), plan (3)')
  expect(forecaster.remaining).toEqual([{ file: 'model.safetensors', text: 'the names and the history of the series' }])
})

it('leaves no training row in a background', () => {
  const pairs = (rows: unknown[][]) => rows.map((row) => `${row[2]} ${row[5]}`)
  const real = new Set(pairs(json(join(import.meta.dirname, '0.5.0/models/pipeline/background.json')).rows))
  expect(pairs(json('models/pipeline/background.json').rows).filter((pair) => real.has(pair)).length).toBeLessThan(5)
})

it.each(questions.filter((question) => question.includes('customers.csv') && !question.startsWith('explain')))(
  'tutti %s',
  async (question) => {
    expect(answerOf(await printed(question))).toEqual(like(json('answers.json')[question], 3))
  },
)

it('a cleaned folder explains and resumes', async () => {
  await printed('explain models/pipeline new-customers.csv')
  expect(await printed('run --resume models/network --steps 8')).toMatchObject({ steps: 8 })
})

it('hides a link, removes examples from a report, and takes the permissions of the table', async () => {
  const dir = 'models/ranker'
  chmodSync('hits.csv', 0o600)
  chmodSync(`${dir}/model.safetensors`, 0o644)
  writeFileSync(
    `${dir}/command.json`,
    JSON.stringify({ data: resolve('hits.csv'), edges: 'https://example.org/s/secret/edges.csv?k=secret' }),
  )
  writeFileSync(`${dir}/report.html`, '<main><h2>Scores</h2>0.9<h2>The worst queries</h2><p>secret</p></main>')
  await printed(`clean ${dir}`)
  expect(filesIn(dir).filter((file) => readFileSync(file).includes('secret'))).toEqual([])
  expect(readFileSync(`${dir}/report.html`, 'utf8')).toBe('<main><h2>Scores</h2>0.9</main>')
  expect(statSync(`${dir}/model.safetensors`).mode & 0o777).toBe(0o600)
})

it.each([
  ['nowhere', 'does not exist'],
  ['words', 'has no model or record'],
  ['hits.csv', 'is not a model'],
])('refuses %s', async (path, cause) => {
  expect(await tutti('clean', path)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(cause) })
})
