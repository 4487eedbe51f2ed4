/** Turns a message of XLA into one line with a fix. */
import { BackendError, MemoryError, type TuttiError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'

/** The libraries, and the search for the fastest kernel, report a full device under other codes. */
const full = /out of memory|OUT_OF_MEMORY|RESOURCE_EXHAUSTED|ALLOC(ATION)?_FAILED/i
const lost = /CUDA_ERROR_(DEINITIALIZED|DEVICE_UNAVAILABLE|ECC_UNCORRECTABLE|LAUNCH_TIMEOUT|NO_DEVICE|SYSTEM_\w+|UNKNOWN)/

/** @param isFull - XLA's code says that the memory is exhausted */
export function deviceFault(message: string, isFull: boolean): TuttiError {
  const got = message.trim().split('\n')[0].slice(0, 300)
  if (isFull || full.test(message)) {
    const fix = 'use a smaller batch, or in training, --micro-batches or --recompute; nvidia-smi shows whether other programs use the GPU'
    return new MemoryError(faultText('gpu: the memory of the device is full', 'room for the model and one batch', got, fix))
  }
  if (lost.test(message)) {
    const fix = 'check nvidia-smi, and then continue from the last checkpoint with --resume'
    return new BackendError(faultText('gpu: the driver or the GPU is lost', 'an answer', got, fix), { got })
  }
  const other = /fmha|cudnn/i.test(message) ? '--precision tf32' : 'the device cpu'
  return new BackendError(`gpu: XLA has failed — ${got} (see tutti doctor, or use ${other})`, { got })
}
