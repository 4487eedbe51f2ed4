/** The flags with which `tutti fit` and `tutti run` use the rows of a group. */
import type { Command } from 'commander'
import { ConfigError } from '../../base/errors.ts'
import { numberIn } from '../terminal/parse.ts'
import { flagOf } from '../../workflows/flags.ts'

export interface GroupFlags {
  readonly group?: string
  readonly epsilon?: number
}

export function addGroupFlags(command: Command): Command {
  return command
    .optionsGroup('Rows that stay with their owners:')
    .option('--group <name>', 'train at the sites of this group; --data is then the name of their table')
    .option(
      '--epsilon <n>',
      'with sites: train with differential privacy for each row, and spend this much of their budgets',
      numberIn({ min: 0.001, max: 1000 }),
    )
}

/** @throws {ConfigError} if `--epsilon` is given without sites */
export function refuseEpsilon({ epsilon }: GroupFlags): void {
  if (epsilon !== undefined)
    throw new ConfigError('--epsilon: privacy for rows needs sites — expected --group, too (or try tutti group demo)')
}

/** @throws {ConfigError} for the first of the given flags that does not apply */
export function refuseAtSites(given: readonly string[], applying: readonly string[]): void {
  const foreign = given.find((name) => !applying.includes(name))
  if (foreign === undefined) return
  if (foreign === 'split')
    throw new ConfigError(
      '--split: it does not apply with --group, because each site chooses its held-out rows (to keep the rows of a person together, each owner names that column in the rule person)',
    )
  const why = 'the sites are the workers, and their owners decide how their tables are read'
  throw new ConfigError(`${flagOf(foreign === 'kit' ? 'noKit' : foreign)}: it does not apply with --group, because ${why} (leave it out)`)
}
