import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  closeSync,
  existsSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { inspect } from 'node:util'
import type { Command } from 'commander'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { createProgram } from '../../dist/cli/program.js'
import { compare } from '../../dist/index.js'
import * as library from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const home = tempFolder('paths')
const table = `a,b,y\n${Array.from({ length: 40 }, (_, i) => `${i % 7},${i % 3},${(i % 7) / 4}\n`).join('')}`
const read = (name: string) => readFileSync(join(home, name), 'utf8')
function write(name: string, text = table): string {
  mkdirSync(dirname(join(home, name)), { recursive: true })
  writeFileSync(join(home, name), text)
  return join(home, name)
}
const [rows, run] = [write('rows.csv'), join(home, 'run')]
const fitInto = (out: string) => tutti('fit', '--data', rows, '--estimator', 'ridge', '--out', out)

beforeAll(async () => void expect((await fitInto(run)).exitCode).toBe(0))

describe('an address that tutti cannot read', () => {
  const address = 'mysql://ann:secret@127.0.0.1'

  it('is refused without its login by every option and argument that takes a path', async () => {
    const callsOf = (command: Command, names: string[]): string[][] => {
      const args = command.registeredArguments.map(() => rows)
      const needed = command.options.flatMap(({ mandatory, long }) => (mandatory ? [long!, 'x.onnx'] : []))
      const paths = command.options.filter(({ flags }) => /<(file|dir|model)\b/.test(flags))
      return [
        ...args.slice(0, names[0] === 'exec' ? 1 : undefined).map((_, at) => [...names, ...args.with(at, address), ...needed]),
        ...paths.map(({ long }) => [...names, ...args, ...needed, long!, address]),
        ...command.commands.flatMap((inner) => callsOf(inner, [...names, inner.name()])),
      ]
    }
    const calls = callsOf(createProgram({ output: {} } as never), [])
    expect(calls.length).toBeGreaterThan(40)
    for (const call of [...calls, ['run', '--config', write('options.json', JSON.stringify({ data: address }))]])
      expect(await tutti(...call), call.join(' ')).toMatchObject({
        exitCode: 2,
        stderr: expect.stringMatching(/^tutti: [\w-]+: this address is not supported here .* got mysql:\/\/127.0.0.1 \(.*\)\n$/),
      })
  })

  const { data, Ridge } = library
  it.each<[string, () => unknown]>([
    ['readFile', () => data.readFile(address)],
    ['readCsv', () => data.readCsv(address)],
    ['readBaskets', () => data.readBaskets(address)],
    ['load', () => library.load(address)],
    ['loadEstimator', () => library.loadEstimator(address)],
    ['loadModel', () => library.loadModel(address)],
    ['loadPretrained', () => library.loadPretrained(address)],
    ['save', () => library.loadEstimator(run).save(address)],
    ['fit', async () => new Ridge().fit(await data.readCsv(rows), { out: address })],
    ['autofit', async () => library.autofit(await data.readCsv(rows), { out: address })],
    ['train', () => library.train({ environment: 'cart-pole', system: 'rl-ppo', until: { steps: 1 }, out: address })],
    ['compare', () => compare({ workloads: ['mlp/waveform'], out: address })],
    ['stream', () => library.stream({ source: address })],
    ['the output of a stream', () => library.stream({ source: rows, output: address })],
  ])('is refused without its login by %s', async (_, call) => {
    const error = await Promise.resolve()
      .then(call)
      .catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({ message: expect.stringContaining('mysql://127.0.0.1') })
    expect(inspect(error, { depth: 5 })).not.toMatch(/ann:|secret/)
    expect(existsSync('mysql:')).toBe(false)
  })
})

describe('an output that is also an input', () => {
  it.each([
    ['soft', symlinkSync],
    ['hard', linkSync],
  ])('is kept if it is named through a %s link', async (name, link) => {
    const [file, other] = [write(`${name}/x.csv`), join(home, name, 'link.csv')]
    link(file, other)
    const { stderr } = await tutti('predict', run, other, '-o', file)
    expect(stderr).toContain('x-original.csv')
    expect([read(`${name}/x-original.csv`), read(`${name}/x.csv`).slice(0, 6)]).toEqual([table, 'value\n'])
  })

  it('is kept if it is one of several parts, or a file of the run', async () => {
    write('parts/1.csv')
    await tutti('predict', run, join(home, 'parts'), '-o', write('parts/2.csv'))
    expect(read('parts/2-original.csv')).toBe(table)
    const report = read('run/report.html')
    await tutti('explain', run, '-o', join(run, 'report.html'))
    expect(read('run/report-original.html')).toBe(report)
  })

  it('is refused if it is the standard input of a stream', () => {
    const input = openSync(rows, 'r')
    const args = ['dist/cli/main.js', 'stream', '-o', rows, '--out', join(home, 'stream')]
    const ended = spawnSync(process.execPath, args, { stdio: [input, 'pipe', 'pipe'], encoding: 'utf8' })
    closeSync(input)
    expect(ended).toMatchObject({ status: 2, stderr: expect.stringContaining('the file that is read') })
    expect(read('rows.csv')).toBe(table)
  })
})

it('refuses an output that the run would overwrite', async () => {
  const out = join(home, 'new')
  expect((await tutti('stream', rows, '--out', out, '-o', join(out, 'metrics.jsonl'))).stderr).toContain('the run itself writes')
})

it('replaces an earlier output in the run folder without a copy, and keeps it private', async () => {
  const file = write('run/answers.csv')
  chmodSync(file, 0o600)
  expect(await tutti('predict', run, rows, '-o', file)).toMatchObject({ exitCode: 0, stderr: '' })
  expect(statSync(file).mode & 0o777).toBe(0o600)
})

it("keeps the user's files in a new run folder", async () => {
  write('own/config.json', '{"port":80}')
  write('own/summary.json', '[1]')
  const others = ['fit.json', 'checkpoint/step-5.safetensors']
  for (const name of others) write(`own/${name}`, 'mine')
  expect((await fitInto(join(home, 'own'))).exitCode).toBe(0)
  const [earlier] = readdirSync(join(home, 'own/earlier'))
  expect(['config', 'summary'].map((name) => read(`own/earlier/${earlier}/${name}.json`))).toEqual(['{"port":80}', '[1]'])
  expect(others.map((name) => read(`own/earlier/${earlier}/${name}`))).toEqual(['mine', 'mine'])
})

it("keeps the user's report in the folder of a comparison", slow, async () => {
  const out = dirname(write('compared/report.html', 'mine'))
  await tutti('compare', '--workloads', 'ols/linear', '--rows', '1k', '--workers', '1', '--fabrics', 'virtual', '--out', out)
  expect(read(`compared/earlier/${readdirSync(join(out, 'earlier'))[0]}/report.html`)).toBe('mine')
})

it.runIf(hasMpi())('leaves no file after SIGTERM during an explanation on MPI', slow, async () => {
  const many = write('stopped/many.csv', `a,b\n${'1,2\n'.repeat(200_000)}`)
  const flags = ['-o', join(home, 'stopped/why.csv'), '--method', 'shapley', '--fabric', 'mpi', '--workers', '2']
  const child = spawn(process.execPath, ['dist/cli/main.js', 'explain', run, many, ...flags])
  const ended = once(child, 'exit')
  onTestFinished(() => void child.kill())
  // Its only child is mpirun.
  await expect.poll(() => spawnSync('pgrep', ['-P', String(child.pid)]).status, { timeout: 60_000, interval: 200 }).toBe(0)
  child.kill('SIGTERM')
  expect((await ended)[0]).toBe(130)
  expect(readdirSync(dirname(many))).toEqual(['many.csv'])
})

it('counts the kept cells that it changes, and changes none with --exact', async () => {
  const ids = ['+44 20', '-A7', '@ann', '-7', '\u001B[31mred']
  const file = write('ids.csv', `id,a,b\n${ids.map((id) => `${id},1,1\n`).join('')}`)
  const idsOf = (text: string) => text.match(/^[^,\n]+/gm)
  const safe = await tutti('predict', run, file, '--keep', 'id')
  expect(idsOf(safe.stdout)).toEqual(["'+44 20", "'-A7", "'@ann", '-7', ' [31mred'])
  expect(safe.stderr).toMatch(/^3 cells got an apostrophe.*--exact.*\n1 cell lost control/)
  expect(idsOf((await tutti('predict', run, file, '--keep', 'id', '--exact')).stdout)).toEqual(ids)
  await tutti('explain', run, file, '--keep', 'id', '--exact', '-o', join(home, 'why.csv'))
  expect(idsOf(read('why.csv'))).toEqual(['id', ...ids])
})
