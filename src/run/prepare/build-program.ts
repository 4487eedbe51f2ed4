import { ConfigError, TuttiError } from '../../errors.ts'
import type { DeepSystem } from '../../systems/define.ts'
import { checkInstructions } from '../../train/program/check-instructions.ts'
import { checkProgram, isSame } from '../../train/dry-run/check-program.ts'
import type { BuildContext } from '../../train/program/parts.ts'
import type { Program } from '../../train/program/program.ts'

/**
 * The Program of a system, checked before anything starts.
 * @param context - what the system's `build` takes
 * @param options - resolved values of its options
 * @throws {ConfigError} when `build` throws or returns what is no Program; {ProtocolError} when ranks could wait for each other forever.
 */
export function buildProgram(system: DeepSystem, context: BuildContext, options: Readonly<Record<string, unknown>>): Program {
  const program = built(system, () => system.build(context, options as never))
  checkInstructions(system.id, program)
  // Where ranks do different things, loops cannot be cut short one by one: a short run of the same system is checked instead.
  const { worldSize } = context
  const evaluateEvery = 2 * worldSize
  const isLong = context.steps > 3 * evaluateEvery
  const short = isLong && !isSame(program) ? { ...context, evaluateEvery, steps: 2 * evaluateEvery + 1 } : context
  checkProgram(short === context ? program : system.build(short, options as never), worldSize, system.id)
  return program
}

/** Calls the `build` of a system, and turns what it throws into a {@link ConfigError}. */
export function built(system: { readonly id: string }, build: () => unknown): unknown {
  try {
    return build()
  } catch (cause) {
    if (cause instanceof TuttiError) throw cause
    const message = cause instanceof Error ? cause.message : String(cause)
    const error = new ConfigError(`${system.id}: build failed — ${message} (TUTTI_DEBUG=1 shows where)`, {
      stack: cause instanceof Error ? cause.stack : undefined,
    })
    error.cause = cause
    throw error
  }
}
