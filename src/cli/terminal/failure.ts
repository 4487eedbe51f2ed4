/**
 * Converts an error to one line for the user, and to an exit code for scripts.
 *
 *   0    done
 *   1    the run failed (a lost worker, a native error, an internal error)
 *   2    wrong usage or bad input, before a run has started; the line explains how to fix it
 *   130  interrupted; `tutti run --resume` resumes a run
 */
import { type Command, CommanderError } from 'commander'
import { withoutSecrets } from '../../base/text/address.ts'
import { AbortError, MemoryError, TuttiError } from '../../base/errors.ts'

/** Exit codes of every command. */
export const exitCodes = { done: 0, failed: 1, usage: 2, interrupted: 130 } as const

/** An error that the user's script threw. */
export class ScriptError extends Error {}

/** The exit code for a thrown value. */
export function exitCodeOf(thrown: unknown): number {
  if (thrown instanceof CommanderError) return thrown.exitCode === 0 ? exitCodes.done : exitCodes.usage
  if (thrown instanceof AbortError || isAbort(thrown)) return exitCodes.interrupted
  return thrown instanceof TuttiError && thrown.isUsage && thrown.details['midRun'] !== true ? exitCodes.usage : exitCodes.failed
}

/** Describes an error in one line, without a stack. `TUTTI_DEBUG=1` adds the stack ({@link debugText}). */
export function failureLine(thrown: unknown): string {
  if (thrown instanceof CommanderError) return oneLine(commanderMessage(thrown))
  if (thrown instanceof MemoryError) return oneLine(thrown.message.replaceAll(/\bthe option (memory|rows|fabric)\b/g, '--$1'))
  if (thrown instanceof TuttiError || thrown instanceof ScriptError) return oneLine(thrown.message)
  if (isAbort(thrown)) return 'interrupted'
  const { code, message } = thrown as { code?: unknown; message?: unknown }
  // Errors of the operating system name their cause and their file. Any other error is a bug in tutti.
  if (typeof code === 'string' && /^E[A-Z]+$/.test(code)) return oneLine(String(message))
  return `internal error: ${oneLine(String(message ?? thrown))} (TUTTI_DEBUG=1 shows where)`
}

/** The stack of an error and of its causes, for `TUTTI_DEBUG=1`. */
export function debugText(thrown: unknown): string {
  if (!(thrown instanceof Error)) return String(thrown)
  const cause = thrown.cause === undefined ? '' : `\ncaused by: ${debugText(thrown.cause)}`
  const details = thrown instanceof TuttiError ? `\ndetails: ${JSON.stringify(thrown.details)}` : ''
  return `${thrown.stack ?? thrown.message}${details}${cause}`
}

/** Describes an error for `--json`. */
export function failureJson(thrown: unknown): { error: { code: string; message: string; details?: unknown } } {
  if (thrown instanceof TuttiError) return { error: thrown.toJSON() }
  const code = thrown instanceof CommanderError ? 'USAGE' : isAbort(thrown) ? 'ABORT' : 'INTERNAL'
  return { error: { code, message: failureLine(thrown) } }
}

function isAbort(thrown: unknown): boolean {
  return thrown instanceof Error && thrown.name === 'AbortError'
}

/** A flag that more commands have is probably a typing error. */
const mostOwners = 4

/** Says what to do with an unknown option, if the command has a very similar one, or if a few other commands have it. */
export function withAdviceOnOption(thrown: unknown, program: Command): unknown {
  if (!(thrown instanceof CommanderError) || thrown.code !== 'commander.unknownOption') return thrown
  const flag = /'(--[^'=]+)/.exec(thrown.message)?.[1]
  const advice = flag && adviceFor(flag, program)
  if (advice) thrown.message = `unknown option '${flag}' — ${advice}`
  return thrown
}

function adviceFor(flag: string, { commands, args: [name] }: Command): string | undefined {
  const flagsOf = ({ options }: Command): string[] => options.flatMap(({ long }) => long ?? [])
  const own = commands.filter((command) => command.name() === name).flatMap(flagsOf)
  // The command that `submit` checks has refused the flag.
  if (name === 'submit') return own.includes(flag) ? 'it belongs to tutti submit, so put it before --' : undefined
  const similar = own.filter((each) => !each.startsWith('--no-') && (each === `${flag}s` || each.endsWith(flag.slice(1))))
  if (similar.length === 1) return `did you mean ${similar[0]}?`
  const owners = commands.filter((command) => flagsOf(command).includes(flag)).map((owner) => owner.name())
  return owners.length > 0 && owners.length <= mostOwners ? `it belongs to tutti ${owners.join(', ')}` : undefined
}

/** commander's errors that only report something missing or unknown. They get a hint to use `--help`. */
const askHelp = new Set(['missingArgument', 'missingMandatoryOptionValue', 'unknownCommand', 'unknownOption', 'excessArguments'])

/** commander: `error: option '--workers <n>' argument 'x' is invalid. expected …, got 'x'` → `option --workers <n>: expected …, got 'x'`. */
function commanderMessage(error: CommanderError): string {
  if (error.code === 'commander.help') return 'the command is missing or unknown (add --help to see the commands)'
  const isAsked = !/did you mean| belongs to /i.test(error.message) && askHelp.has(error.code.replace('commander.', ''))
  // The shell expands a pattern without quotes.
  const quoting = /too many arguments for '(fit|run|compare|evaluate)'/.test(error.message)
    ? "join a list with commas, quote a pattern, as in 'parts/*.csv', or "
    : ''
  const hint = isAsked ? ` (${quoting}add --help to the command to see its options)` : ''
  return `${error.message}${hint}`
    .replace(/^error: /, '')
    .replace(/ argument '[^']*' is invalid\. (expected )/, ': $1')
    .replace(/ argument ('[^']*') is invalid\. Allowed choices are (.*)\.$/, ': expected one of $2, got $1')
    .replace(/\s*\(Did you mean (one of )?(.*?)\?\)/s, ' — did you mean $2?')
}

function oneLine(text: string): string {
  return withoutSecrets(text)
    .trim()
    .replace(/\s*\n\s*/g, '; ')
}
