import type { Command } from 'commander'
import { ConfigError } from '../../../base/errors.ts'

/** @throws {ConfigError} if the user has typed a flag whose name `isRefused` */
export function refuseTyped(command: Command, isRefused: (name: string) => boolean): void {
  const flag = command.options.find(
    (each) => command.getOptionValueSource(each.attributeName()) === 'cli' && isRefused(each.attributeName()),
  )
  if (flag) throw new ConfigError(`${command.name()}: ${flag.long} does not apply to a forecast (leave it out)`)
}
