#!/usr/bin/env node
// The entry of the command line: binds it to this process. Everything else is program.ts.

import { isatty } from 'node:tty'

const terminals = [0, 1, 2].filter(isatty)

const { guardOutput } = await import('./terminal/closed-output.ts')
const { asksForJson, runCli } = await import('./program.ts')
const { exitCodes } = await import('./terminal/failure.ts')

const args = process.argv.slice(2)
const stdout = guardOutput(args[0])
// With --json standard output carries one document: what a user's module or a library prints goes to standard error.
if (asksForJson(args)) process.stdout.write = process.stderr.write.bind(process.stderr)

const exitCode = await runCli(args, { stdout, stderr: process.stderr, endNow })
// Errors of the last write arrive after it.
await new Promise((resolve) => setImmediate(resolve))
process.exitCode = stdout.exitCodeAfter(exitCode)
// An interrupted command waits for nothing that still runs. Node aborts at its end when it cannot restore the settings of a terminal that was closed.
if (exitCode === exitCodes.interrupted || terminals.some((stream) => !isatty(stream))) endNow(process.exitCode)

// Whatever a command forgot to close must not keep the terminal waiting.
setTimeout(() => {
  if (process.env['TUTTI_DEBUG'] === '1') process.stderr.write(`tutti: still open: ${process.getActiveResourcesInfo().join(', ')}\n`)
  process.exit()
}, 2_000).unref()

/** Exit handlers and `process.exit` wait for threads in native calls, which may be what hangs. */
function endNow(exitCode: number): void {
  void import('../fabric/launchers/native-exit.ts').then(({ exitNow }) => exitNow(exitCode))
}
