/** `tutti runs --follow` and `--stop`. They use only files and Slurm, so they work on any host that has the run folder. */
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ConfigError } from '../../base/errors.ts'
import { DriverFolder } from '../../engine/records/driver-folder.ts'
import type { CommandContext } from '../terminal/context.ts'
import { exitCodes } from '../terminal/failure.ts'
import { watchLeaving } from './detach.ts'
import { FollowDisplay } from './follow-display.ts'
import { LogRelay } from './log-relay.ts'
import { endings, type RunState, stateOf } from './run-state.ts'
import { cancelJob } from './slurm.ts'

/** All users share the controller of Slurm, so a long wait asks it less often. */
const pauseMs = ({ status }: RunState, numLooks: number): number => (status === 'queued' ? Math.min(500 * numLooks, 10_000) : 500)

/** Shows a run until it ends, and takes its exit code. */
export async function followRun(dir: string, { output, endWith }: CommandContext): Promise<void> {
  const folder = new DriverFolder(dir)
  let state = await firstState(folder)
  const relay = new LogRelay(folder, output)
  {
    using leaving = watchLeaving(dir)
    using display = new FollowDisplay(folder, output)
    for (let numLooks = 1; state.exitCode === undefined; numLooks++) {
      await relay.showAll()
      display.show(state)
      await leaving.pause(pauseMs(state, numLooks))
      if (state.status === 'running') numLooks = 0
      state = await stateOf(folder)
    }
  }
  await relay.showAll()
  const { status, exitCode, text } = state
  output.result({ dir: resolve(dir), status, exitCode, message: text, result: relay.document }, () => text)
  endWith(exitCode)
}

/** Asks a run to save and end, and waits for that. */
export async function stopRun(dir: string, { output, endWith }: CommandContext): Promise<void> {
  const folder = new DriverFolder(dir)
  let state = await firstState(folder)
  const wasActive = state.exitCode === undefined
  if (state.status === 'running' && !folder.holder?.isHeld)
    throw new ConfigError(`--stop: no tutti command controls the run in ${dir} — it is ${state.text} (stop that process there)`)
  const relay = new LogRelay(folder, output)
  await relay.skipNotes()
  if (wasActive) {
    folder.write('stop', {})
    if (!output.json) output.note(`${state.text}; waiting until it has stopped`)
  }
  let job = folder.read('job')
  for (let numLooks = 1; state.exitCode === undefined; numLooks++) {
    if (job && state.status === 'queued') {
      await cancelJob(job)
      job = undefined
    }
    await sleep(pauseMs(state, numLooks))
    state = await stateOf(folder)
    await relay.showNotes()
  }
  const { status, text } = state
  output.result({ dir: resolve(dir), status, wasActive }, () => (wasActive ? text : `nothing to stop: ${text}`))
  if (wasActive && (status === 'failed' || status === 'killed')) endWith(exitCodes.failed)
}

async function firstState(folder: DriverFolder): Promise<RunState> {
  const state = await stateOf(folder)
  if (state !== endings.ended) return state
  throw new ConfigError(`runs: there is no run in ${folder.dir} — expected the folder of one run (tutti runs lists them)`)
}
