import type { Command } from 'commander'
import { deviceNames } from '../../nn/device-choice.ts'
import { precisions } from '../../nn/runtime/choice/driver-plan.ts'
import { argument, parseOneOf } from '../terminal/parse.ts'

/** The names of the flags that {@link addDeviceFlags} adds. */
export const deviceFlags = ['device', 'precision']

/** Adds the flags that say where a trained network computes. @param what - That network, for the help */
export function addDeviceFlags(command: Command, what = 'a network, or the encoder of a fit with --embed'): Command {
  return command
    .option(`--device <${deviceNames.join('|')}>`, `processor that computes ${what} (default: cpu)`, argument(parseOneOf(deviceNames)))
    .option(
      '--precision <format>',
      `number format on a GPU: ${precisions.join(', ')} (default: float32, which gives the results of the CPU)`,
      argument(parseOneOf(precisions)),
    )
}
