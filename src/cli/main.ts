#!/usr/bin/env node
// The entry point of the command line. It connects program.ts to this process.

import { fstatSync } from 'node:fs'
import { isatty } from 'node:tty'

// An older Node could not even parse the other modules. Bun and Deno only imitate a version.
const { node, bun, deno } = process.versions
if (Number.parseInt(node, 10) < 26 && !bun && !deno) {
  process.stderr.write(`tutti: Node ${node} is too old — expected 26 or newer (https://nodejs.org)\n`)
  process.exit(1)
}

const terminals = [0, 1, 2].filter(isatty)
const output = fstatSync(1)
// Node resets the SIGHUP that nohup has ignored, so only the redirected streams reveal nohup.
const outlivesTerminal = terminals.length === 0 && (output.isFile() || output.isCharacterDevice())
// The terminal may close while the modules load.
if (outlivesTerminal) process.on('SIGHUP', () => {})
const role = process.env['TUTTI_SUPERVISED'] ? 'supervised' : 'alone'
delete process.env['TUTTI_SUPERVISED']

const { guardOutput } = await import('./terminal/closed-output.ts')
const { hasFlag, runCli } = await import('./program.ts')
const { exitCodes } = await import('./terminal/failure.ts')
const { ignoreHangups } = await import('./terminal/interrupts.ts')
const { Output } = await import('./terminal/output.ts')
const { warningLine, warningScope } = await import('../base/warn.ts')

if (outlivesTerminal) ignoreHangups()
const args = process.argv.slice(2)
const stdout = guardOutput(args[0])
// With --json, standard output must contain only one document. So anything that other modules print goes to standard error.
if (hasFlag(args, '--json')) process.stdout.write = process.stderr.write.bind(process.stderr)

const warnings = Object.assign(new Output(stdout, process.stderr, false), { isQuiet: hasFlag(args, '--quiet') })
// Node prints a warning with its process id and a hint about stack traces. It has no listener if the user has turned warnings off.
for (const print of process.listeners('warning')) {
  process.off('warning', print)
  process.on('warning', (warning) => (warning.name === 'TuttiWarning' ? warnings.note(warningLine(warning.message)) : print(warning)))
}
// A command says each warning once. The script of tutti exec makes its own calls.
if (args[0] !== 'exec') warningScope()

const exitCode = await runCli(args, { stdout, stderr: process.stderr, startedMs: 0, role, endNow })
// An error of the last write arrives one turn of the event loop later.
await new Promise((resolve) => setImmediate(resolve))
process.exitCode = stdout.exitCodeAfter(exitCode)
// After an interrupt, the process does not wait for running work. After its terminal was closed, a normal exit would abort, because Node
// cannot restore the terminal settings.
if (exitCode === exitCodes.interrupted || terminals.some((stream) => !isatty(stream))) endNow(process.exitCode)

// Exits even if a command has left a handle open.
setTimeout(() => {
  if (process.env['TUTTI_DEBUG'] === '1') process.stderr.write(`tutti: still open: ${process.getActiveResourcesInfo().join(', ')}\n`)
  process.exit()
}, 2_000).unref()

/** Exits without exit handlers. They and `process.exit` wait for threads in native calls, which may hang. */
function endNow(exitCode: number): void {
  void import('../fabric/launchers/native-exit.ts').then(({ exitNow }) => exitNow(exitCode))
}
