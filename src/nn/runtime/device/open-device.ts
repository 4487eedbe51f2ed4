/** Chooses the device of a worker. The threads of a process share one client, because each client reserves memory on its devices. */
import { pointerOfProcess } from '../../../base/memory/once-a-process.ts'
import type { DevicePlace } from '../../../data/splits/this-worker.ts'
import { Device } from './device.ts'
import { findPlugin } from './find-plugin.ts'
import { countGpus, requireNvidia } from './nvidia.ts'
import { options, type OptionValue, Plugin, wordsAt } from './pjrt.ts'

/** The CPU plugin pretends to have this many devices. */
const softwareDevices = 2

const plugins = new Map<string, Plugin>()
const opened = new Map<string, readonly Device[]>()

const pluginIn = (file: string): Plugin => plugins.getOrInsertComputed(file, () => new Plugin(file))

/** The devices of this host. It reserves no memory on them. @throws as {@link openDevice} */
export function countDevices(): number {
  return pluginIn(findPlugin()).isCuda ? countGpus() : softwareDevices
}

/** @throws {BackendError} BACKEND without a plugin or a GPU */
export function openDevice({ worker, ofProcess }: DevicePlace): Device {
  const devices = openDevices(ofProcess)
  const { isCuda } = devices[0].plugin
  const number = worker % (isCuda ? countGpus() : softwareDevices)
  // XLA lets a process choose its GPUs only once, so a later run may have to take another one.
  return devices.find(({ hardwareId }) => hardwareId === number) ?? devices[number % devices.length]
}

/** The devices of this process. @throws as {@link openDevice} */
export function openDevices(workers?: readonly number[]): readonly Device[] {
  const file = findPlugin()
  return opened.getOrInsertComputed(file, () => {
    const plugin = pluginIn(file)
    if (plugin.isCuda) requireNvidia(file)
    const settings = plugin.isCuda ? cudaSettings(workers) : { cpu_device_count: softwareDevices }
    const client = pointerOfProcess(file, () => plugin.call('createClient', ...options(settings), 0, 0, 0, 0, 0)[6])
    const [, list, count] = plugin.call('devices', client, 0, 0)
    return wordsAt(list, Number(count)).map((device) => new Device(plugin, client, device))
  })
}

/** By default, XLA would take three quarters of every GPU at once, and never use the rest. */
function cudaSettings(workers: readonly number[] | undefined): Record<string, OptionValue> {
  const count = countGpus()
  const own = workers && { visible_devices: [...new Set(workers.map((worker) => worker % count))] }
  return { preallocate: false, memory_fraction: { float: 0.95 }, ...own }
}
