import { BackendError } from '../../base/errors.ts'
import { note } from '../../base/warn.ts'
import type { DeviceChoice } from '../../nn/device-choice.ts'
import type { RunConfig } from '../../engine/records/record.ts'

/** The last scoring has the device of its run, and the precision of later predictions. The driver computes it, and may be on a host without a GPU. */
export async function scoringDevice({ options }: RunConfig): Promise<DeviceChoice> {
  if (options['device'] !== 'gpu') return {}
  const { openDevices } = await import('../../nn/runtime/device/open-device.ts')
  try {
    openDevices()
    return { device: 'gpu' }
  } catch (error) {
    if (!(error instanceof BackendError)) throw error
    note(`the last scoring uses the CPU, because this host cannot use a GPU: ${error.message}`)
    return {}
  }
}
