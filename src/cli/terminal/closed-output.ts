import { exitCodes } from './failure.ts'

/** Commands that train a model. They continue to their end even if their output is closed. */
const learningCommands: ReadonlySet<string | undefined> = new Set(['run', 'fit', 'compare'])

/** Standard output that may be closed before the command ends. */
export interface GuardedOutput {
  write(text: string): void
  readonly isTTY: boolean
  /** The exit code of a command that ended with `exitCode`: a result that could not be printed is a failure. */
  exitCodeAfter(exitCode: number): number
}

/**
 * Writes to standard output and error until one of them is gone: its reader has seen enough (`| head`), its disk is full, or the terminal was closed. None of that may
 * end a command before it has saved what it learned.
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
    write(text) {
      if (isOpen) writeResult(text)
    },
    exitCodeAfter: (exitCode) => (hasFailed && exitCode === exitCodes.done ? exitCodes.failed : exitCode),
  }
}
