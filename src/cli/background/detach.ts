import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { AbortError } from '../../base/errors.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import type { CommandContext } from '../terminal/context.ts'
import { exitCodes } from '../terminal/failure.ts'
import type { CheckedCommand } from './checked-command.ts'
import { LogRelay } from './log-relay.ts'
import { claimFolder, nextCommands } from './run-state.ts'

export const supervisorPath = fileURLToPath(new URL('./supervisor.js', import.meta.url))

/** Starts a command in its own session, and shows its notes until its first step or its end. */
export async function detach(checked: CheckedCommand, args: readonly string[], { output, endWith }: CommandContext): Promise<void> {
  const { dir } = checked
  const folder = await claimFolder(dir)
  const relay = new LogRelay(folder, output)
  using leaving = watchLeaving(dir)
  const words = [...process.execArgv, supervisorPath, 'detached', dir, ...checked.argumentsWith(args)]
  const supervisor = spawn(process.execPath, words, { detached: true, stdio: 'ignore' })
  supervisor.unref()
  const ended = once(supervisor, 'exit').then(([code]) => (code as number | null) ?? exitCodes.failed)
  if (!output.json) output.note(`starting in the background, in ${dir}; waiting for the first step`)
  let exitCode: number | undefined
  while (exitCode === undefined && !folder.read('progress')?.hasStepped) {
    exitCode = await Promise.race([ended, leaving.pause(100)])
    await relay.showNotes()
  }
  const facts = { dir: resolve(dir), pid: supervisor.pid }
  if (exitCode === undefined)
    return output.result({ ...facts, status: 'running' }, () => `the run continues in the background\n${nextCommands(dir)}`)
  await relay.showAll()
  endWith(exitCode)
  if (!output.json) return
  const failure = relay.document ?? { error: { code: 'ABORT', message: 'the driver has ended before its first step' } }
  output.result(exitCode === exitCodes.done ? { ...facts, status: 'done' } : failure, () => '')
}

/** Lets Ctrl-C end a wait for a run, with a line that says that the run is not affected. */
export function watchLeaving(dir: string): Disposable & { pause(ms: number): Promise<undefined> } {
  const left = new AbortController()
  const leave = (): void => left.abort()
  process.on('SIGINT', leave)
  return {
    pause: (ms) =>
      sleep(ms, undefined, { signal: left.signal }).catch(() => {
        throw new AbortError(`the run continues (to end it: tutti runs --stop ${shellWord(dir)})`)
      }),
    [Symbol.dispose]: () => void process.off('SIGINT', leave),
  }
}
