/** `runWorkload` with a dataset gives the same run as `tutti run --data`. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { data, loadPretrained, nn, readRun, runWorkload } from '../../dist/index.js'
import { reviews, tinyEncoder } from '../pretrained/tiny-encoders.ts'
import { slow, slowExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const folder = tempFolder('own-recipes')
const customers = fileURLToPath(new URL('../../examples/customers.csv', import.meta.url))
const table = await data.readCsv(customers, { target: 'stays' })
let runs = 0

/** Runs the command with these flags, and expects the same files and the same model as in `out`. */
async function expectSameRun(out: string, ...flags: string[]): Promise<void> {
  const other = `${out}-command`
  const { exitCode, stderr } = await tutti('run', ...flags, '--out', other)
  expect(exitCode, stderr).toBe(0)
  const namesIn = (dir: string): string[] => readdirSync(dir).map((name) => name.replace(/\d+/, 'TIME'))
  expect([...namesIn(out), 'command.json'].sort()).toEqual(namesIn(other).sort())
  const { workload, system, programHash, options } = readRun(other).config
  expect(readRun(out).config).toMatchObject({ workload, system, programHash, options })
  expect(readFileSync(join(out, 'model.onnx')).equals(readFileSync(join(other, 'model.onnx')))).toBe(true)
}

it.each([
  [{}, []],
  [{ model: 'mlp:8', seed: 3 }, ['--model', 'mlp:8', '--seed', '3']],
  [{ system: 'lars', workers: 2 }, ['--system', 'lars', '--workers', '2']],
])('trains on a table like the command: %j', slowExcept(0), async (options, flags) => {
  const out = join(folder, `table-${++runs}`)
  await runWorkload(table, { ...options, until: { steps: 4 }, out })
  await expectSameRun(out, '--data', customers, '--target', 'stays', '--steps', '4', ...flags)
})

it('holds out a fifth of the first rows', slow, async () => {
  expect((await runWorkload(table, { rows: 500, until: { steps: 1 } })).config.rows).toBe(400)
})

it('fine-tunes like the command', slow, async () => {
  const [file, out] = [join(folder, 'reviews.csv'), join(folder, 'tuned')]
  const lines = reviews(80).map(({ text, label }) => `${text},${label}`)
  writeFileSync(file, `text,label\n${lines.join('\n')}\n`)
  const model = await loadPretrained(tinyEncoder())
  const run = await runWorkload(await data.readCsv(file, { target: 'label' }), { model, adapt: 2, until: { steps: 20 }, out })
  expect(run.model.classes).toEqual(['bad', 'good'])
  await expectSameRun(out, '--model', tinyEncoder(), '--data', file, '--target', 'label', '--adapt', '2', '--steps', '20')
})

it.each([
  [{ model: 'hf:a/b' }, "unknown model 'hf:a/b'"],
  [{ model: nn.mlp([4, 2]), adapt: 4 }, 'adapt and freeze need a trained model'],
  [{ rows: 0 }, 'runWorkload: rows'],
  [{ optimizer: { kind: 'sgd', learningRate: 1 } }, 'optimizer is an option of train'],
])('rejects wrong options (%#)', async (options, message) => {
  await expect(runWorkload(table, options as never)).rejects.toThrow(message)
})

it('takes the signal in its last argument', async () => {
  await expect(runWorkload(table, {}, { signal: AbortSignal.abort() })).rejects.toMatchObject({ code: 'ABORT' })
})
