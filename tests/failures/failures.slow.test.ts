/**
 * Runs with a random failure: any system, any fabric, at any moment. Every run must end with a readable message, leave no process or shared
 * memory behind, and resume correctly. `TRIES=200 npm test -- tests/failures` runs 200 trials, starting with number `FIRST`.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { readRun } from '../../dist/index.js'
import { runCommand, type StartedCommand, startCommand } from '../cli/start-command.ts'
import { hasMpi } from '../contracts/built.ts'
import { descendantsOf, isLauncher, isWorker, kill, leftOf, type Running } from './processes.ts'
import { drawTrial, type Failure, type Trial } from './trial.ts'
import { hasData } from '../has-data.ts'
import { releaseExcept } from '../slow.ts'
import { tutti } from '../cli/run-command.ts'

const { TRIES = '6', FIRST = '1' } = process.env
const fabrics = ['virtual', 'threads', ...(hasMpi() ? ['mpi', 'hybrid'] : [])]
const hasMovielens = await hasData('movielens')
const trials = Array.from({ length: Number(TRIES) }, (_, i) => drawTrial(Number(FIRST) + i, fabrics)).filter(
  ({ args }) => hasMovielens || !args.includes('mf/movielens'),
)

/** The allowed exit codes. A signal that arrives before there is anything to save gives 128 plus its number. */
const exitCodes: Readonly<Record<Failure, readonly number[]>> = {
  'Ctrl-C': [0, 130],
  SIGTERM: [0, 130, 143],
  SIGKILL: [0, 137],
  'a killed rank': [0, 1],
  'a killed mpirun': [0, 1],
  'a second run': [0],
  'a damaged file': [0, 130],
}

/** Checks that the output has no stack trace or internal error. */
function expectWords(stderr: string): void {
  expect(stderr).not.toMatch(/internal error|^\s+at |node:internal|Error: /m)
}

/** Causes the failure of the trial. @returns the processes of the run at that moment. */
async function strike({ failure, choice, args }: Trial, run: StartedCommand, out: string): Promise<Running[]> {
  const { pid = 0 } = run.child
  const processes = descendantsOf(pid)
  const launcher = processes.find(isLauncher)
  const ranks = processes.filter(isWorker)
  if (failure === 'Ctrl-C') run.child.kill('SIGINT')
  if (failure === 'SIGTERM') run.child.kill('SIGTERM')
  if (failure === 'SIGKILL') run.child.kill('SIGKILL')
  if (failure === 'a killed mpirun' && launcher) kill(launcher)
  if (failure === 'a killed rank' && ranks.length > 0) kill(ranks[Math.floor(choice * ranks.length)] as Running)
  if (failure === 'a damaged file') run.child.kill('SIGINT')
  if (failure === 'a second run' && run.child.exitCode === null) {
    const second = await runCommand([...args, '--out', out])
    expect(second.exitCode).toBe(2)
    expectWords(second.stderr)
  }
  return processes
}

/** Truncates one file of the record. */
function damage(out: string, choice: number): string {
  const files = readdirSync(out, { recursive: true, encoding: 'utf8' }).filter((name) => statSync(join(out, name)).isFile())
  const name = files.sort()[Math.floor(choice * files.length)] as string
  truncateSync(join(out, name), Math.floor(statSync(join(out, name)).size * ((choice * 97) % 1)))
  return name
}

it.each(trials.map((trial) => [trial.title, trial] as const))('%s', { ...releaseExcept(0), timeout: 300_000 }, async (_, trial) => {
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
    // The checkpoint was not written yet or is damaged, and one line explains which.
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

it('records the last score after a resume, if the driver was killed just after the last checkpoint', async () => {
  const out = mkdtempSync(join(tmpdir(), 'tutti-failures-'))
  await tutti('run', '--system', 'hac-chain', '--rows', '100', '--out', out)
  const { finalMetric } = readRun(out).summary
  rmSync(join(out, 'summary.json'))
  truncateSync(join(out, 'metrics.jsonl'))
  await tutti('run', '--resume', out)
  expect(readRun(out).summary.finalMetric! / finalMetric!).toBe(1)
  rmSync(out, { recursive: true })
})
