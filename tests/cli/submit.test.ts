/** The checks and the script of `tutti submit`. tests/ssh/slurm.slow.test.ts submits jobs to a real Slurm. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { afterEach, expect, it, vi } from 'vitest'
import { choosesOnHosts } from '../../src/fabric/host-choice.ts'
import { defaultSystem } from '../../src/systems/default-system.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const home = tempFolder('submit')
const fit = ['fit', resolve(import.meta.dirname, '../../examples/customers.csv')]
const scriptOf = async (...args: string[]): Promise<string> => (await tutti('submit', '--print', ...args)).stdout
const inShell = (script: string, env = {}) => spawnSync('sh', ['-c', script], { encoding: 'utf8', env: { ...process.env, ...env } })

afterEach(() => void vi.unstubAllEnvs())

it.each([
  ['expected fit, run or stream', ['--', 'compare']],
  ['at least a minute', ['--time-limit', '24', '--', ...fit]],
  ['two time limits', ['--time-limit', '1h', '-t', '5', '--', ...fit]],
  ['--array does not apply', ['--array=1-3', '--', ...fit]],
  ['did you mean --target', ['--', ...fit, '--targt', 'stays']],
  ['so put it before --', ['--', ...fit, '--nodes', '2']],
  ['stais', ['--', ...fit, '--target', 'stais']],
  ['missing.csv', ['--', 'fit', 'missing.csv']],
  ['unknown workload', ['--', 'run', '--workload', 'mlp/wave']],
  ['--force would overwrite', ['--', ...fit, '--force']],
  ['one of 2 nodes', ['--nodes', '2', '--', ...fit, '--fabric', 'threads']],
])('says "%s" before it queues a job', async (line, args) => {
  expect(await tutti('submit', '--print', ...args)).toMatchObject({ exitCode: 2, stdout: '', stderr: expect.stringContaining(line) })
})

it('takes whole nodes, unless the user has chosen otherwise', async () => {
  const whole = await scriptOf('--nodes', '4', '--time-limit', '1d2h', '--', ...fit)
  expect(whole).toContain('#SBATCH --nodes=4\n#SBATCH --time=1560\n#SBATCH --exclusive\n')
  expect(whole).toMatch(/fit --out runs\/\S+-best-customers --resume-or-start --fabric mpi --workers auto --min-workers 1 /)
  const config = join(home, 'options.json')
  writeFileSync(config, JSON.stringify({ workload: 'mlp/waveform', workers: 6, fabric: 'hybrid' }))
  const own = await scriptOf('-p', 'long', '--ntasks-per-node=3', '-N2', '--', 'run', '--config', config)
  expect(own).toContain('#SBATCH -p long\n#SBATCH --ntasks-per-node=3\n')
  expect(own).not.toMatch(/--exclusive|--workers|--fabric/)
})

it('names the system for several workers, which `--workers auto` alone does not choose', async () => {
  expect(await scriptOf('-N2', '--', 'run', '--workload', 'rl/cart-pole')).toContain('--system rl-ppo')
  expect(await scriptOf('-N2', '--', 'run', '--workload', 'mlp/waveform')).not.toContain('--system')
  for (const [name, value] of Object.entries({ JOB_ID: '7', JOB_NODELIST: 'b,c', TASKS_PER_NODE: '4(x2)' }))
    vi.stubEnv(`SLURM_${name}`, value)
  const options = { fabric: 'mpi', workers: 'auto' } as const
  expect(choosesOnHosts(options)).toBe(true)
  expect(defaultSystem(['rl-dqn', 'rl-apex'], options)).toBe('rl-dqn')
})

it('names the default folder after the system that the job will use', async () => {
  expect(await scriptOf('-N2', '--', 'run', '--workload', 'mlp/waveform')).toMatch(/ --out runs\/\S+-bsp-mlp/)
  expect(await scriptOf('-N2', '--', 'run', '--workload', 'rl/cart-pole')).toMatch(/ --out runs\/\S+-rl-ppo-/)
})

it('keeps arguments as text, and secrets out of the script', async () => {
  const out = join(home, `a b'c"%j $HOME\n#SBATCH --hold`)
  const address = 'postgres://ann:hunter2@database.invalid/shop'
  const args = [address, '--query', "select '*'", '--out', out]
  const script = await scriptOf('--export=ALL,LOGIN=hunter2', '--comment', 'x\necho y', '--', 'fit', ...args)
  expect(script).not.toMatch(/hunter2|echo y/)
  const { stdout } = inShell(script.replace(/^exec/m, "printf '\\0%s'"), { TUTTI_SECRET_1: address })
  expect(stdout.split('\0').slice(-args.length)).toEqual(args)
  expect(existsSync(out)).toBe(false)
})

it('stops requeueing a job that makes no progress', async () => {
  writeFileSync(join(home, 'squeue'), '#!/bin/sh\necho "RUNNING|0:00|1|None"', { mode: 0o755 })
  writeFileSync(join(home, 'scontrol'), '#!/bin/sh\necho "$@" >>"$0.calls"', { mode: 0o755 })
  const out = join(home, 'fruitless')
  const script = await scriptOf('--', ...fit, '--out', out)
  const start = () => inShell(script, { SLURM_JOB_ID: '7', PATH: `${home}:${process.env['PATH']}` }).status
  expect([start(), start()]).toEqual([130, 1])
  expect(readFileSync(join(home, 'scontrol.calls'), 'utf8')).toBe('requeue 7\n')
  expect(await tutti('runs', '--follow', out)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('reached no new step') })
})

it('leaves no folder on a machine without Slurm', async () => {
  vi.stubEnv('PATH', home)
  const out = join(home, 'unused')
  expect(await tutti('submit', '--', ...fit, '--out', out)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('login node') })
  expect(existsSync(out)).toBe(false)
})
