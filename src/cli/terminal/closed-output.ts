import { exitCodes } from './failure.ts'
import type { TextSink } from './output.ts'

/** Commands that train a model. They continue to their end even if their output is closed. */
const learningCommands: ReadonlySet<string | undefined> = new Set(['run', 'fit', 'compare', 'stream'])

/** Standard output that may be closed before the command ends. */
export interface GuardedOutput extends TextSink {
  /** Turns a successful `exitCode` into a failure if the result could not be printed. */
  exitCodeAfter(exitCode: number): number
}

/**
 * Handles errors of standard output and standard error: a closed pipe (`| head`), a full disk or a closed terminal. None of these may stop
 * a command before it has saved its model.
 */
export function guardOutput(command: string | undefined): GuardedOutput {
  const writeResult = process.stdout.write.bind(process.stdout)
  let hasFailed = false
  let isOpen = true
  process.stdout.on('error', ({ code }: NodeJS.ErrnoException) => {
    if (!isOpen) return
    isOpen = false
    const isRead = code !== 'EPIPE'
    if (!isRead && !learningCommands.has(command)) process.exit(exitCodes.done)
    if (!isRead) return
    hasFailed = true
    process.stderr.write(`tutti: standard output: the result cannot be printed — ${code} (write it to another place)\n`)
  })
  // Progress is lost if standard error is closed.
  process.stderr.on('error', () => {})
  return {
    isTTY: process.stdout.isTTY,
    columns: process.stdout.columns,
    write(text) {
      if (isOpen) writeResult(text)
    },
    writeThen: (text, done) => void writeResult(text, done),
    exitCodeAfter: (exitCode) => (hasFailed && exitCode === exitCodes.done ? exitCodes.failed : exitCode),
  }
}
