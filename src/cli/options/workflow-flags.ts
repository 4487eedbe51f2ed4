import type { Command } from 'commander'
import type { Typed } from '../../workflows/flags.ts'
import { present } from '../../base/present.ts'

/** Flags with the names that workflows know. Only one differs, because a repeated flag is singular. */
export function forWorkflow<Flags extends object>(flags: Flags): Flags {
  const { mpirunArg, ...others } = flags as { readonly mpirunArg?: readonly string[] }
  return { ...others, ...present({ mpirunArgs: mpirunArg }) } as Flags
}

/** The flags of a command as options of its workflow. */
export function workflowFlags<Flags extends Typed>(command: Command): Flags {
  const flags = command.opts()
  const given = Object.entries(flags).filter(([name]) => command.getOptionValueSource(name) === 'cli' && !ofPrinting.includes(name))
  return { ...forWorkflow(flags), typed: Object.keys(forWorkflow(Object.fromEntries(given))) } as unknown as Flags
}

const ofPrinting = ['json', 'quiet']
