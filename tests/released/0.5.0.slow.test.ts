/** All that 0.5.0 has stored opens with the answers of that release, and resumes to its results. */
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { readRun } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { tempFolder } from '../temp-folder.ts'
import { like } from './like.ts'
import { continued, experiments, questions, stopped } from './programs/0.5.0/commands.ts'
import { answerOf } from './programs/0.5.0/outcome.ts'
import { systemRuns } from './programs/0.5.0/systems.ts'
import { runs } from './programs/runs.ts'

const tests = tempFolder('released')
const json = (file: string) => JSON.parse(readFileSync(file, 'utf8'))

// The commands write into their folder, and name files beside it.
beforeAll(() => {
  for (const path of ['released/0.5.0', 'released/0.4.0/imports', 'released/0.3.0', 'golden/pretrained'])
    cpSync(join(import.meta.dirname, '..', path), join(tests, path), { recursive: true })
  const before = process.cwd()
  process.chdir(join(tests, 'released/0.5.0'))
  return () => process.chdir(before)
})

async function printed(line: string) {
  const { exitCode, stdout, stderr } = await tutti(...line.split(' '), '--json')
  expect(exitCode, stderr).toBe(0)
  return JSON.parse(stdout)
}

it.each(questions)('tutti %s', async (question) => {
  expect(answerOf(await printed(question))).toEqual(like(json('answers.json')[question], 3))
})

it.each([
  ...continued.map((name) => [`models/${name}`, 'run', ' --steps 8']),
  ...Object.entries(stopped).map(([name, line]) => [`stopped/${name}`, line.split(' ')[0], '']),
])('%s resumes', async (dir, command, flags) => {
  const before = readRun(dir).summary.steps
  expect(await printed(`${command} --resume ${dir}${flags}`)).toEqual(like(json('answers.json')[dir], 3))
  if (command === 'run') expect(readRun(dir).summary.resumedAt ?? 0).toBe(before)
  if (dir !== 'stopped/forecast') return
  // It repeats no finished step, so it ends with as many as a new one.
  await printed(`${stopped.forecast} --out unbroken`)
  expect(readRun(dir).summary.steps).toBe(readRun('unbroken').summary.steps)
})

it.each(Object.entries(runs))('the program %s resumes', async (name, run) => {
  const out = `interrupted/${name}`
  const { steps } = readRun(out).summary
  const learned = await run({ out, resume: out })
  expect(readRun(out).summary.status).toBe('done')
  // A search replays its journal from step 0.
  if (!['grid-search', 'autofit'].includes(name)) expect(readRun(out).summary.resumedAt).toBe(steps)
  if (learned) expect(learned).toEqual(like(await run({ out: `whole/${name}` }), 3))
})

it.each(systemRuns)('%s continues from its checkpoint', async (system, run) => {
  const { summary } = await run({ out: `resumed/${system}`, resume: `checkpoints/${system}` })
  expect(summary).toEqual(like(json('checkpoints.json')[system], 2))
})

it.each([
  ['comparison', 'compare --resume comparison'],
  ['suite', `${experiments.suite} --out suite`],
])('the %s repeats no run', async (dir, line) => {
  const idsOf = () => json(`${dir}/results.json`).rows.map(({ id, trainSeconds }: Record<string, unknown>) => [id, trainSeconds])
  const before = idsOf()
  await printed(line)
  expect(idsOf()).toEqual(before)
})
