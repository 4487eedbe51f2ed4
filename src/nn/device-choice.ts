/** The options that say where a trained network computes. Every prediction and every score takes them in this form. */
import { ConfigError } from '../base/errors.ts'
import { oneOf } from '../base/option-checks.ts'
import { present } from '../base/present.ts'
import { faultText } from '../base/text/fault-text.ts'
import { type Precision, precisions } from './runtime/choice/driver-plan.ts'

export const deviceNames = ['cpu', 'gpu'] as const

/** Where a trained network computes. */
export interface DeviceChoice {
  /** Processor that computes the network (default: `cpu`). `gpu` needs `tutti install gpu`. */
  readonly device?: (typeof deviceNames)[number]
  /** Number format on a GPU (default: `float32`, which gives the predictions of the CPU). The others are faster, but round more. */
  readonly precision?: Precision
}

/** The validation rule of each option of {@link DeviceChoice}. */
export const deviceOptions = { device: oneOf(...deviceNames), precision: oneOf(...precisions) }

/** Picks the choice from other options. It is empty for the CPU. */
export const deviceOf = ({ device, precision }: DeviceChoice): DeviceChoice => (device === 'gpu' ? present({ device, precision }) : {})

/** @throws {ConfigError} for an option that the chosen processor does not have */
export function requireDeviceChoice(who: string, options: DeviceChoice & { readonly intraOpThreads?: number }): void {
  const { device = 'cpu', precision, intraOpThreads = 1 } = options
  if (device !== 'gpu' && precision !== undefined)
    throw new ConfigError(faultText(`${who}: precision applies only to a GPU`, 'the device gpu', device, 'add that, or leave it out'))
  if (device === 'gpu' && intraOpThreads > 1)
    throw new ConfigError(`${who}: intraOpThreads counts threads of the CPU — expected it or the device gpu, got both (leave one out)`)
}
