/** `tutti plan` and `--system auto` on the command line. */
import { execFileSync } from 'node:child_process'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { withWarnings } from '../estimators/with-warnings.ts'
import { tutti } from './run-command.ts'

let home: string

beforeEach(async () => {
  home = await mkdtemp(join(tmpdir(), 'tutti-plan-'))
})

afterEach(async () => {
  await rm(home, { recursive: true, force: true })
})

const small = ['--workload', 'mlp/waveform', '--rows', '600', '--workers', '2']

it('prints the best systems and a command that runs', async () => {
  const { exitCode, stdout } = await tutti('plan', ...small)
  expect(exitCode).toBe(0)
  expect(stdout).toMatch(/^system +step +speed +busy +memory +sent per step +algorithm$/m)
  expect(stdout).toMatch(/^solo +.* 1\.00×/m)
  const [, command] = /^tutti (run .*)$/m.exec(stdout)!
  expect(command).toContain('--rows 600')
  const ran = await tutti(...command!.split(' '), '--steps', '5', '--out', join(home, 'run'), '--json')
  expect(ran.exitCode).toBe(0)
})

it('shows small speeds and the advised approximate systems for a slow link', async () => {
  const { stdout } = await tutti('plan', ...small, '--network', 'wan')
  expect(stdout).not.toContain(' 0.00×')
  for (const system of ['local', 'pwr', 'tern', 'asp']) expect(stdout).toMatch(new RegExp(`^${system} `, 'm'))
})

it("plans for the user's table and model, and repeats the flags that read it", async () => {
  const file = join(home, 'my table.csv')
  await writeFile(
    file,
    ['"a,b",c,y,d', ...Array.from({ length: 200 }, (_, n) => [n % 7, n % 5, n % 2 ? 'yes' : 'no', n % 3].join())].join('\n'),
  )
  const flags = ['--data', file, '--target', 'y', '--model', 'mlp:8', '--ignore', '"a,b"', '--ignore', 'c', '--workers', '2']
  const { command, ways } = JSON.parse((await tutti('plan', ...flags, '--json')).stdout)
  const words = execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' })
    .trim()
    .split('\n')
  expect(words).toEqual(['tutti', 'run', '--system', ways[0].system, ...flags])
  const ran = await tutti(...words.slice(1), '--steps', '2', '--out', join(home, 'run'), '--json')
  expect(ran.exitCode).toBe(0)
})

it('prints one JSON document, whose command includes the network', async () => {
  const { result, warnings } = await withWarnings(() => tutti('plan', ...small, '--network', 'wan', '--json'))
  expect([result.stderr, warnings]).toEqual(['', []])
  const { workload, workers, command, ways, leftOut } = JSON.parse(result.stdout)
  expect({ workload, workers }).toEqual({ workload: 'mlp/waveform', workers: 2 })
  expect(command).toBe(`tutti run --system ${ways[0].system} --workload mlp/waveform --rows 600 --workers 2 --network wan`)
  expect(leftOut.map(({ system }: { system: string }) => system)).toContain('fl-fedavg')
})

it('--planner distributes the layers, and names the system that runs this plan', async () => {
  const asked = ['plan', ...small, '--planner', 'hypar', '--global-batch-size', '16']
  const { stdout } = await tutti(...asked)
  expect(stdout).toMatch(/^mlp\/waveform by hypar: .* a step from all/)
  expect(stdout).toMatch(/^d1 +0, 1 +inputs in 2$/m)
  expect(stdout).toMatch(/^tutti run --system tp --workload mlp\/waveform/m)
  expect(stdout).toMatch(/^tutti run --system planned .* --set plan=0-1:inputs2\/0-1:inputs2$/m)
  const { planner, system, layers } = JSON.parse((await tutti(...asked, '--json')).stdout)
  expect({ planner, system, layers: layers.length }).toEqual({ planner: 'hypar', system: 'tp', layers: 2 })
})

it.each([
  [['plan'], /^tutti: plan: there is nothing to plan — expected --workload/],
  [['plan', '--workload', 'kmeans/mnist'], /^tutti: plan: kmeans\/mnist is not a network/],
  [['plan', ...small, '--data', 'examples/customers.csv'], /--data and --workload exclude each other/],
  [['plan', ...small, '--target', 'y'], /--target applies only to your own files/],
  [['plan', '--data', 'examples/customers.csv', '--adapt', '8'], /--adapt: needs a trained model/],
  [['plan', ...small, '--memory', '1GB'], /--memory applies only to real hosts/],
  [['plan', ...small, '--network', 'lam'], /lan/],
  [['plan', ...small, '--planner', 'hyper'], /'--planner <name>': expected hypar/],
  [
    ['plan', ...small.slice(0, -1), '3', '--planner', 'hypar'],
    /^tutti: hypar: the number of workers is not a power of two — expected 2, 4, 8, …, got 3/,
  ],
  [['plan', ...small, '--planner', 'hypar', '--all', '--fabric', 'mpi'], /compares no systems .* without --all and --fabric$/],
  [['run', '--system', 'auto', '--workload', 'kmeans/mnist'], /^tutti: plan: kmeans\/mnist is not a network/],
])('rejects %j with code 2 and one line', async (args, line) => {
  const { exitCode, stderr } = await tutti(...args)
  expect(exitCode).toBe(2)
  expect(stderr.trim()).toMatch(line)
  expect(stderr.trim().split('\n')).toHaveLength(1)
})

it('auto prints the chosen system, and the record names it', async () => {
  const out = join(home, 'run')
  const { exitCode, stderr } = await tutti('run', ...small, '--system', 'auto', '--steps', '5', '--out', out)
  expect(exitCode).toBe(0)
  const [, system] = /^auto: (\S+), expected to be [\d.]+ times as fast as one worker/m.exec(stderr)!
  for (const file of ['config.json', 'command.json']) expect(JSON.parse(await readFile(join(out, file), 'utf8'))).toMatchObject({ system })
})

it('auto keeps the system of a resumed run', async () => {
  const out = join(home, 'run')
  await tutti('run', ...small, '--system', 'mpl', '--steps', '2', '--out', out)
  const { exitCode, stderr } = await tutti('run', '--resume', out, '--system', 'auto', '--steps', '4')
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining('auto: mpl, as in the run that is resumed')])
})
