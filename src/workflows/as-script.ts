/** Runs a workflow for a script, which has no terminal. */
import { throwIfAborted } from '../base/abort.ts'
import { warn } from '../base/warn.ts'
import { aliased, type Caller, type Interrupts, type Progress } from './caller.ts'
import { removeCopies } from './read/local-copies.ts'
import { ConfigError } from '../base/errors.ts'
import { Listeners } from '../base/callbacks.ts'
import type { Typed } from './flags.ts'
import { findModelToUse, isPretrained } from '../engine/records/find-model.ts'
import { isSameFile } from '../base/files/local-path.ts'
import { kinds } from '../base/option-checks.ts'
import { partFiles } from '../data/files/part-files.ts'
import { present } from '../base/present.ts'
import { requireWritable } from '../base/files/replace-file.ts'
import { withoutSecrets } from '../base/text/address.ts'

/** The options of every workflow that a script calls. */
export interface ScriptOptions {
  /** Receives each note that the command would print (default: a warning). */
  readonly onNote?: (text: string) => unknown
  readonly signal?: AbortSignal
}

export const scriptChecks = { onNote: kinds.callback, signal: kinds.signal }

const noProgress: Progress = { update() {}, note() {}, close() {}, [Symbol.dispose]() {} }

/** Runs `work`, and then removes its copies of remote files. It waits for the promises that `onNote` returns. */
export async function asScript<Result>(options: ScriptOptions, work: (caller: Caller) => Promise<Result>): Promise<Result> {
  const { onNote = (text) => warn(text.replace(/^warning: /, '')), signal = new AbortController().signal } = options
  throwIfAborted(signal)
  const listeners = new Listeners()
  const aliases = new Map<string, string>()
  const tell = listeners.watch(onNote)
  const note = (text: string): void => tell(withoutSecrets(aliased(text, aliases)))
  const output = { note, aliases, signal, progress: () => noProgress, lateProgress: () => noProgress }
  const interrupts: Interrupts = { signal, listen: () => interrupts, close: () => Promise.resolve(), [Symbol.dispose]() {} }
  try {
    const result = await work({ output, interrupts: () => interrupts })
    await listeners.settle(signal)
    return result
  } finally {
    removeCopies(output)
  }
}

/** Adds the names of the options that are set. */
export function withTyped<Options extends object>(options: Options): Options & Typed {
  const typed = Object.keys(present(options)).filter((name) => !Object.hasOwn(scriptChecks, name))
  return { ...options, typed }
}

/** @throws {ConfigError} if the output cannot be written, or would replace the model or one of the tables */
export function requireFreeOutput(who: string, output: string, model: string, tables: readonly (string | undefined)[]): void {
  if (!output.endsWith('/')) requireWritable(output)
  const files = tables.flatMap((path) => (path === undefined ? [] : (partFiles(path) ?? path)))
  if ([isPretrained(model) ? model : findModelToUse(who, model), ...files].some((file) => isSameFile(file, output)))
    throw new ConfigError(`${who}: ${output} is a file that is read — expected another one for the output, got the same`)
}
