import { errorFromJSON, TuttiError } from '../../errors.ts'
import { flagOf, otherFlags } from '../terminal/output.ts'
import { kebabCase } from '../terminal/parse.ts'
import { runOptions } from './run-options.ts'

const flags = new Set([...runOptions.map(({ name }) => name), ...otherFlags.keys()])

/**
 * An error of the library in the spelling of the command line: `globalBatchSize` is typed `--global-batch-size`, and `localSteps` of a system
 * `--set local-steps=8`. Words in quotes, paths and code stay as they are.
 */
export function asTyped(thrown: unknown): unknown {
  if (!(thrown instanceof TuttiError && thrown.isUsage)) return thrown
  const { code, message, details } = thrown
  const set = message.replace(
    /\bsystemOptions: \{ (\w+): (\S+) \}/,
    (_, name: string, value: string) => `--set ${kebabCase(name)}=${value}`,
  )
  const typed = set.replace(/(?<![\w./"'-])(?:until\.[a-z]+|[a-z]+(?:[A-Z][a-z0-9]*)+)(?![\w/"'(]|\.\w)/g, (name) =>
    flags.has(name) ? flagOf(name) : details['option'] === undefined ? name : kebabCase(name),
  )
  const error = errorFromJSON({ code, message: typed, details })
  return Object.defineProperty(error, 'cause', { value: thrown })
}
