/**
 * Runs that meet a failure drawn at random: any system, any fabric, at any moment. Whatever happens, a run ends with one line, leaves no process and no
 * shared memory behind, and goes on from where it was. `TRIES=200 npm test -- tests/failures` draws as many, from number `FIRST` on.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { readRun } from '../../dist/index.js'
import { runCommand, type StartedCommand, startCommand } from '../cli/start-command.ts'
import { hasMpi } from '../contracts/built.ts'
import { descendantsOf, leftOf, type Running } from './processes.ts'
import { drawTrial, type Failure, type Trial } from './trial.ts'
import { hasData } from '../has-data.ts'
import { slowExcept } from '../slow.ts'

const { TRIES = '6', FIRST = '1' } = process.env
const fabrics = ['virtual', 'threads', ...(hasMpi() ? ['mpi', 'hybrid'] : [])]
const hasMovielens = await hasData('movielens')
const trials = Array.from({ length: Number(TRIES) }, (_, i) => drawTrial(Number(FIRST) + i, fabrics)).filter(
  ({ args }) => hasMovielens || !args.includes('mf/movielens'),
)

/** How a run may end: 128 and the number of the signal if it came before there was anything to save. */
const exitCodes: Readonly<Record<Failure, readonly number[]>> = {
  'Ctrl-C': [0, 130],
  SIGTERM: [0, 130, 143],
  SIGKILL: [0, 137],
  'a killed rank': [0, 1],
  'a killed mpirun': [0, 1],
  'a second run': [0],
  'a damaged file': [0, 130],
}

/** Nothing that only we could read. */
function expectWords(stderr: string): void {
  expect(stderr).not.toMatch(/internal error|^\s+at |node:internal|Error: /m)
}

/** Does to the run what the trial says. @returns the processes that it then had. */
async function strike({ failure, choice, args }: Trial, run: StartedCommand, out: string): Promise<Running[]> {
  const { pid = 0 } = run.child
  const processes = descendantsOf(pid)
  const launcher = processes.find(({ command }) => /^\S*(mpirun|prterun)/.test(command))
  const ranks = processes.filter(({ command }) => /^\S*node .*rank-module/.test(command))
  if (failure === 'Ctrl-C') run.child.kill('SIGINT')
  if (failure === 'SIGTERM') run.child.kill('SIGTERM')
  if (failure === 'SIGKILL') run.child.kill('SIGKILL')
  if (failure === 'a killed mpirun' && launcher) process.kill(launcher.pid, 'SIGKILL')
  if (failure === 'a killed rank' && ranks.length > 0) process.kill((ranks[Math.floor(choice * ranks.length)] as Running).pid, 'SIGKILL')
  if (failure === 'a damaged file') run.child.kill('SIGINT')
  if (failure === 'a second run' && run.child.exitCode === null) {
    const second = await runCommand([...args, '--out', out])
    expect(second.exitCode).toBe(2)
    expectWords(second.stderr)
  }
  return processes
}

/** Cuts a file of the record short. */
function damage(out: string, choice: number): string {
  const files = readdirSync(out, { recursive: true, encoding: 'utf8' }).filter((name) => statSync(join(out, name)).isFile())
  const name = files.sort()[Math.floor(choice * files.length)] as string
  truncateSync(join(out, name), Math.floor(statSync(join(out, name)).size * ((choice * 97) % 1)))
  return name
}

it.each(trials.map((trial) => [trial.title, trial] as const))('%s', { ...slowExcept(0), timeout: 300_000 }, async (_, trial) => {
  const dir = mkdtempSync(join(tmpdir(), 'tutti-failures-'))
  const [undisturbed, out] = [join(dir, 'undisturbed'), join(dir, 'run')]
  const started = performance.now()
  const first = await runCommand([...trial.args, '--out', undisturbed])
  expect(first.exitCode, first.stderr).toBe(0)
  const whole = readRun(undisturbed)

  const run = startCommand([...trial.args, '--out', out])
  await sleep(trial.moment * (performance.now() - started))
  const processes = await strike(trial, run, out)
  expect(exitCodes[trial.failure], run.stderr()).toContain(await run.ended)
  expectWords(run.stderr())
  for (let tries = 0; tries < 100 && leftOf(processes).length > 0; tries++) await sleep(200)
  expect(leftOf(processes)).toEqual([])

  const damaged = trial.failure === 'a damaged file' && existsSync(out) ? damage(out, trial.choice) : undefined
  const resumed = await runCommand(['run', '--resume', out])
  expectWords(resumed.stderr)
  if (resumed.exitCode === 2) {
    // Nothing was there yet to go on from, or it is there no more; and one line says which.
    expect(resumed.stderr).toMatch(
      damaged === undefined ? /no checkpoint|no command.json|no such folder/ : /damaged|no checkpoint|cannot be resumed/,
    )
    expect(resumed.stderr.match(/^tutti: .*$/gm)).toHaveLength(1)
  } else {
    expect(resumed.exitCode, resumed.stderr).toBe(0)
    const { summary, config } = readRun(out)
    expect(summary.status).toBe('done')
    if (trial.system.kind === 'deep') expect(summary.steps).toBe(whole.summary.steps)
    const [score, expected] = [summary.finalMetric as number, whole.summary.finalMetric as number]
    const isExact = trial.system.rung === 'bit' || trial.system.rung.startsWith('1e')
    if (isExact) expect(score / expected, `${config.metric.name} ${score}, undisturbed ${expected}`).toBeCloseTo(1, 5)
  }
  rmSync(dir, { recursive: true })
})
