/**
 * The entry point of the child process that runs one case of a comparison. A separate process measures the peak memory of that case alone,
 * and a crash affects only that case. The run stops cleanly on a `stop` message, or if the parent ends.
 */
import { rmSync } from 'node:fs'
import { Batcher } from '../../base/batcher.ts'
import { errorToJSON, messageOf } from '../../base/errors.ts'
import { exitNow } from '../../fabric/launchers/native-exit.ts'
import { shareWorlds } from '../../fabric/mpi/resting-worlds.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import { RunFolder } from '../../engine/records/run-folder.ts'
import { dereference } from '../../engine/rows/data-reference.ts'
import type { CaseSpec, FromCase, ToCase } from './case-messages.ts'
import type { RunEvent } from '../../run/options/events.ts'
import { referencedSystem } from '../../run/user-code/system-reference.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { runLoaded } from './run-loaded.ts'
import { forwardWarnings } from '../../base/forward-warnings.ts'

/** The time that a run has to stop cleanly after the parent has ended, in ms. */
const aloneMs = 10_000

const controller = new AbortController()
const newEvents = new Batcher<RunEvent>((events) => say({ type: 'events', events }))
let isResting = false

forwardWarnings((text) => say({ type: 'warning', text }))
process.on('message', (message: ToCase) => {
  if (message.type === 'stop') controller.abort()
  else void runCase(message.spec, message.stays)
})
process.on('disconnect', () => {
  // If the parent sent `stop` and then ended, it was forced to quit, so this process also exits at once.
  if (controller.signal.aborted || isResting) exitNow(1)
  controller.abort()
  setTimeout(() => exitNow(1), aloneMs).unref()
})
// Ctrl-C reaches every process of the terminal. The child ignores it and waits for the parent's `stop`.
process.on('SIGINT', () => {})
process.on('SIGHUP', () => {})
process.on('SIGTERM', () => controller.abort())
process.on('uncaughtException', (error: unknown) => {
  void leave({ type: 'broke', message: messageOf(error) }, 1)
})

async function runCase(spec: CaseSpec, stays: boolean): Promise<void> {
  const { dir, temporary } = spec
  isResting = false
  shareWorlds(stays)
  try {
    const record = await recordOf(spec)
    if (temporary) new RunFolder(dir).finish(record)
    isResting = stays && record.summary.status === 'done' && !controller.signal.aborted
    if (isResting) return say({ type: 'rests' })
    await leave({ type: 'ended' }, 0)
  } catch (error) {
    await leave({ type: 'failed', error: errorToJSON(error) }, 0)
  }
  if (temporary) rmSync(dir, { recursive: true, force: true })
  exitNow(1)
}

/** Runs the case and returns its record, even if the run failed. @throws the error if the run could not start */
async function recordOf({ workload, options, system, own, validation, dir, temporary, ...others }: CaseSpec): Promise<RunRecord> {
  const scored = validation && { train: { ...options.train, validation: await dereference(validation) } }
  const all = { ...options, ...scored, system: await referencedSystem(system), ...(temporary ? {} : { out: dir, overwrite: true }) }
  const data = own && changeDataset(await dereference(own.data), { test: await dereference(own.test) })
  const task = own && data && { id: workload, data, model: own.model }
  const one = { ...others, workload, options: all, own: task }
  return await runLoaded(one, { signal: controller.signal, onEvent: (event) => newEvents.add(event) }).finally(() => newEvents.flush())
}

function say(message: FromCase): void {
  if (process.connected) process.send!(message, undefined, undefined, () => {})
}

/** Sends the last message and exits, without waiting for threads in native calls. Returns only if the parent is disconnected. */
function leave(message: FromCase, exitCode: number): Promise<void> {
  return new Promise((resolve) => {
    if (!process.connected) return resolve()
    process.send!(message, undefined, undefined, (error) => {
      if (error === null) exitNow(exitCode)
      resolve()
    })
  })
}
