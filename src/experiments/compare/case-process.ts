import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { errorFromJSON, type TuttiError } from '../../base/errors.ts'
import { givenEnvironment } from '../../base/memory/native-environment.ts'
import { warn } from '../../base/warn.ts'
import { type RestingWorld, restWorld, sharesWorlds, wakeWorld } from '../../fabric/mpi/resting-worlds.ts'
import { caseVariable, type CaseSpec, type FromCase, type ToCase } from './case-messages.ts'
import type { RunEvent } from '../../run/options/events.ts'

/** How a child process ended: with a record, with an error before the run started, or without a result message. */
export type CaseEnd =
  | { readonly type: 'ended' }
  | { readonly type: 'failed'; readonly error: TuttiError }
  | { readonly type: 'died'; readonly pid: number | undefined; readonly how: string }

/** The abort signal and the listeners for a child process. */
export interface CaseOptions {
  readonly signal?: AbortSignal | undefined
  /** Wraps the command of the process, so that it runs on an emulated host. */
  readonly onHost?: ((...words: string[]) => [string, string[]]) | undefined
  /** Called with the id of the child process, or without an id if the case runs in this process. */
  onStart(pid?: number): void
  onEvent(event: RunEvent): void
}

interface RestingCase extends RestingWorld {
  readonly child: ChildProcess
}

/**
 * Runs a case in a child process. Resolves when that process has ended, for any reason. In tests, it may stay for the next case.
 * @throws the error of a listener, after the run has stopped
 */
export async function runInProcess(spec: CaseSpec, { signal, onHost, onStart, onEvent }: CaseOptions): Promise<CaseEnd> {
  const stays = sharesWorlds() && onHost === undefined
  const settings = JSON.stringify([caseVariable, process.cwd(), givenEnvironment()])
  const woken = stays ? (wakeWorld(settings) as RestingCase | undefined) : undefined
  const child = woken?.child ?? startProcess(onHost)
  let last: CaseEnd | undefined
  let thrown: { readonly by: unknown } | undefined
  const stop = (): void => tell(child, { type: 'stop' })
  /** If a listener throws, the run is stopped and the error is rethrown later, so that this process does not crash. */
  const listen = (call: () => void): void => {
    if (thrown !== undefined) return
    try {
      call()
    } catch (by) {
      thrown = { by }
      stop()
    }
  }
  const rest = (): CaseEnd => {
    child.removeAllListeners('message').removeAllListeners('error').removeAllListeners('close')
    const world: RestingCase = { child, settings, isAlive: () => child.connected, end: () => child.kill('SIGKILL') }
    // A late `stop` would end the next case.
    if (thrown !== undefined || signal?.aborted === true) world.end()
    else restWorld(world)
    return { type: 'ended' }
  }
  const gone = new Promise<CaseEnd>((resolve) => {
    child.on('message', (message: FromCase) => {
      if (message.type === 'events') for (const event of message.events) listen(() => onEvent(event))
      else if (message.type === 'warning') warn(message.text)
      else if (message.type === 'rests') resolve(rest())
      else if (message.type === 'ended') last = message
      else if (message.type === 'failed') last = { type: 'failed', error: errorFromJSON(message.error) }
      else last = { type: 'died', pid: child.pid, how: message.message }
    })
    // If the process could not be started, this is its only event.
    child.on('error', (error) => {
      if (child.pid === undefined) resolve({ type: 'died', pid: undefined, how: error.message })
    })
    child.on('close', (code, killedBy) => resolve(last ?? { type: 'died', pid: child.pid, how: killedBy ?? `exit code ${code}` }))
  })
  tell(child, { type: 'start', spec, stays })
  if (signal?.aborted === true) stop()
  else signal?.addEventListener('abort', stop)
  listen(() => onStart(child.pid))
  try {
    const end = await gone
    if (thrown !== undefined) throw thrown.by
    return end
  } finally {
    signal?.removeEventListener('abort', stop)
  }
}

/** The Node flags of this process are not passed on, because the loaders of development tools must not affect a run. */
function startProcess(onHost: CaseOptions['onHost']): ChildProcess {
  const script = fileURLToPath(new URL('./compare-case.js', import.meta.url))
  const [program, args] = onHost?.('env', `--chdir=${process.cwd()}`, process.execPath, script) ?? [process.execPath, [script]]
  return spawn(program, args, {
    // Losses may be NaN or infinite, which JSON cannot represent.
    serialization: 'advanced',
    // The child prints to stderr, because stdout is reserved for the result of the command (--json).
    stdio: ['ignore', 2, 2, 'ipc'],
    env: { ...process.env, [caseVariable]: '1' },
  })
}

/** Sends a message. A failure is ignored, because the `close` event reports that the process has ended. */
function tell(child: ChildProcess, message: ToCase): void {
  if (child.connected) child.send(message, () => {})
}
