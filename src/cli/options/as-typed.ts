import { reworded, TuttiError } from '../../base/errors.ts'
import { runOptions } from './run-options.ts'
import { flagOf, kebabCase, otherFlags } from '../../workflows/flags.ts'

const flags = new Set([...runOptions.map(({ name }) => name), ...otherFlags.keys()])

/**
 * Replaces option names in a library error with flags: `globalBatchSize` becomes `--global-batch-size`, and the system option `localSteps`
 * becomes `--set local-steps=8`. Quoted text, paths and code are not changed.
 */
export function asTyped(thrown: unknown): unknown {
  if (!(thrown instanceof TuttiError && (thrown.isUsage || thrown.code === 'DIVERGED'))) return thrown
  const { message, details } = thrown
  const set = message.replace(
    /\bsystemOptions: \{ (\w+): (\S+) \}/,
    (_, name: string, value: string) => `--set ${kebabCase(name)}=${value}`,
  )
  const typed = set.replace(/(?<![\w./"'-])(?:until\.[a-z]+|[a-z]+(?:[A-Z][a-z0-9]*)+)(?![\w/"'(]|\.\w)/g, (name) =>
    flags.has(name) ? flagOf(name) : details['option'] === undefined ? name : kebabCase(name),
  )
  return reworded(thrown, typed)
}
