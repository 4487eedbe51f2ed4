import { ConfigError, TuttiError, messageOf } from '../../base/errors.ts'
import type { DeepSystem } from '../../systems/define.ts'
import { checkInstructions } from '../../engine/program/check-instructions.ts'
import { checkProgram, isSame } from '../../engine/dry-run/check-program.ts'
import type { BuildContext } from '../../engine/program/parts.ts'
import type { Program } from '../../engine/program/program.ts'

/**
 * Builds the Program of a system, and checks it before any worker starts.
 * @param context - The first argument of the system's `build`
 * @param options - The options of the system, with their defaults
 * @throws {ConfigError} if `build` throws or returns an invalid Program; {@link ProtocolError} if the workers could deadlock
 */
export function buildProgram(
  system: DeepSystem,
  context: BuildContext,
  options: Readonly<Record<string, unknown>>,
  findsDeadlocks = true,
): Program {
  const program = built(system, () => system.build(context, options as never))
  checkInstructions(system.id, program)
  if (!findsDeadlocks) return program
  // If workers execute different instructions, the check cannot shorten each loop separately. It then checks a short run of the same
  // system.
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
    const message = messageOf(cause)
    const error = new ConfigError(`${system.id}: build failed — ${message} (TUTTI_DEBUG=1 shows where)`, {
      stack: cause instanceof Error ? cause.stack : undefined,
    })
    error.cause = cause
    throw error
  }
}
