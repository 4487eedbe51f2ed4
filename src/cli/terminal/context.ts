import type { Command } from 'commander'
import type { CheckedCommand } from '../background/checked-command.ts'
import type { Output } from './output.ts'
import type { Caller } from '../../workflows/caller.ts'

/** The services that every command receives. */
export interface CommandContext extends Caller {
  readonly output: Output
  /** Sets the exit code of a command that does not throw (default: 0). */
  endWith(exitCode: number): void
  /** Runs another command only until it has chosen its run folder. Undefined if it has ended before that. */
  check?(args: readonly string[]): Promise<CheckedCommand | undefined>
}

/** Adds one command to the program; the file of a command exports one of these. */
export type AddCommand = (program: Command, context: CommandContext) => void
