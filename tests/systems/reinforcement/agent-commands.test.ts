/** `tutti run`, `tutti compare` and `tutti play` with environments. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { loadPolicy, readRun } from '../../../dist/index.js'
import { tutti } from '../../cli/run-command.ts'
import { startCommand } from '../../cli/start-command.ts'
import { release, slow, slowSample } from '../../slow.ts'

const folder = mkdtempSync(join(tmpdir(), 'agent-commands-'))
afterAll(() => rmSync(folder, { recursive: true }))

async function resultOf(...args: string[]): Promise<Record<string, unknown>> {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stderr).toBe(0)
  return JSON.parse(stdout) as Record<string, unknown>
}

it('trains with as few workers as the system needs, reports the lag, and plays the result', async () => {
  const [out, svg] = [join(folder, 'catch'), join(folder, 'catch.svg')]
  const flags = ['--system', 'rl-dppo', '--fabric', 'virtual', '--steps', '1000', '--model', 'mlp:8', '--out', out]
  const run = await resultOf('run', '--environment', 'catch', ...flags)
  expect(run).toMatchObject({ workload: 'catch', workers: 2, policyLag: expect.any(Number), animation: join(out, 'agent.svg') })
  const played = await resultOf('play', out, '--episodes', '3', '-o', svg)
  expect(played).toMatchObject({ environment: 'catch', returns: { length: 3 } })
  expect(readFileSync(svg, 'utf8')).toBe(readFileSync(join(out, 'agent.svg'), 'utf8'))
})

it('stops at the return that solves a custom environment, and survives a picture that fails', slow, async () => {
  const [file, out] = [join(folder, 'coin.mjs'), join(folder, 'coin')]
  const made = "{ terminated: true, truncated: false, reset: (into) => into.fill(1), step: () => 1, draw() { throw new Error('no pen') } }"
  writeFileSync(file, `export const coin = { id: 'coin', observation: [1], actions: 2, solvedAt: 1, make: () => (${made}) }`)
  const command = startCommand(['run', '--environment', './coin.mjs', '--fabric', 'virtual', '--out', out], folder)
  expect(await command.ended).toBe(0)
  expect(command.stderr()).toContain('agent.svg was not written: no pen')
  expect(await resultOf('run', '--resume', out, '--environment', file)).toMatchObject({ steps: 0, target: 1, finalMetric: 1 })
  expect(await resultOf('play', out, '--environment', file)).toMatchObject({ mean: 1 })
})

it.each(['SIGINT', 'SIGKILL'] as const)('resumes after %s', slowSample(0), async (signal) => {
  const out = join(folder, signal)
  const flags = ['--steps', '1000000000', '--evaluate-every', '1000', '--checkpoint-every-seconds', '0', '--out', out]
  const command = startCommand(['run', '--environment', 'catch', ...flags])
  const savedStep = (): number => (JSON.parse(readFileSync(join(out, 'checkpoint', 'latest.json'), 'utf8')) as { step: number }).step
  await command.says(/step [\d,]+: return/)
  await expect.poll(savedStep, { timeout: 60_000 }).toBeGreaterThan(0)
  // A worker writes the checkpoint, but the driver writes the best policy, and may do so later.
  await expect.poll(() => existsSync(join(out, 'best.onnx')), { timeout: 60_000 }).toBe(true)
  command.child.kill(signal)
  expect(await command.ended).toBe(signal === 'SIGINT' ? 130 : 137)
  await (await loadPolicy(join(out, 'best.onnx'))).close()
  const step = savedStep()
  await resultOf('run', '--resume', out, '--steps', `${step + 1000}`)
  expect(readRun(out).summary).toMatchObject({ status: 'done', resumedAt: step })
})

it('compares systems in an environment, and shows their agents', release, async () => {
  const out = join(folder, 'compared')
  const flags = ['--systems', 'rl-a3c,rl-impala', '--workers', '2', '--fabrics', 'virtual', '--until', 'return=-1', '--out', out]
  await resultOf('compare', '--environment', 'catch', ...flags)
  const report = readFileSync(join(out, 'report.html'), 'utf8')
  expect(report.match(/<img src="data:image\/svg\+xml;base64,/g)).toHaveLength(2)
  expect(report).toContain('Policy lag')
  expect(report).toContain('All runs reached the return')
})

it.each([
  ['run --environment cart-pol', /no environment cart-pol — did you mean cart-pole/],
  ['run --environment catch --workload rl/maze', /--environment and --workload exclude each other/],
  ['run --environment catch --epochs 2', /--epochs: does not apply — catch trains an agent/],
  ['run --environment catch --target x', /--target: does not apply — catch trains an agent/],
  ['run --environment catch --model cnn', /unknown model 'cnn' for an agent/],
  ['run --environment catch --system bsp', /bsp learns from rows/],
  [
    'run --environment pendulum --system rl-apex',
    /rl-apex needs discrete actions, but pendulum has continuous actions — expected one of .*rl-ppo/,
  ],
  ['run --workload mlp/waveform --evaluation-episodes 3', /--evaluation-episodes: does not apply/],
  ['play . -o agent.gif', /expected a file ending in .svg/],
])('rejects tutti %s with one line', async (line, message) => {
  const { exitCode, stderr } = await tutti(...line.split(' '))
  expect([exitCode, stderr.trim().split('\n').length]).toEqual([2, 1])
  expect(stderr).toMatch(message)
})
