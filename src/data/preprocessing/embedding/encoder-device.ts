/** Transformers take no options for one call, so the call that uses a GPU names it for all encoders that it reaches. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { present } from '../../../base/present.ts'

/** Options of the encoder's predictor. */
export interface EncoderDevice {
  readonly device?: string
  readonly precision?: string
  readonly batchSize?: number
}

const chosen = new AsyncLocalStorage<EncoderDevice>()

/** Calls `work`, whose encoders compute on a GPU if the options say so. */
export function withEncoderDevice<Result>({ device, precision, batchSize }: EncoderDevice, work: () => Result): Result {
  return device === 'gpu' ? chosen.run(present({ device, precision, batchSize }), work) : work()
}

/** Undefined for the CPU. */
export const encoderGpu = (): EncoderDevice | undefined => chosen.getStore()
