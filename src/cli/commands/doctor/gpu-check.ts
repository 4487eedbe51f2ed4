import { TuttiError } from '../../../base/errors.ts'
import { cudaRelease } from '../../../nn/runtime/device/cuda-release.ts'
import { cudaMajorOf, findPlugin, installPlugin } from '../../../nn/runtime/device/find-plugin.ts'
import { nvidiaVersions, requireDriver } from '../../../nn/runtime/device/nvidia.ts'
import { openDevices } from '../../../nn/runtime/device/open-device.ts'
import { type Check, missing, ok } from './check.ts'

const name = 'GPU'
const titles: Readonly<Record<string, string>> = { driver: 'a driver for CUDA', runtime: 'CUDA', cublas: 'cuBLAS', cudnn: 'cuDNN' }

/** Names XLA's plugin and each of its devices. Both are optional. */
export function gpuCheck(): Check {
  let file: string | undefined
  try {
    file = findPlugin()
    const devices = openDevices()
    const { isCuda, version } = devices[0]!.plugin
    const names = devices.map((device) => `${device.hardwareId}: ${device.name}`).join(', ')
    const versions = Object.entries(isCuda ? nvidiaVersions(file) : {}).map(([part, number]) => `${titles[part]} ${number}`)
    return ok(name, `${names} (${[file, `interface ${version}`, ...versions].join(', ')}); --device gpu is experimental`)
  } catch (error) {
    if (!(error instanceof TuttiError)) throw error
    if (file === undefined && !process.env['TUTTI_XLA_PLUGIN']) return withoutPlugin()
    const { cause, fix } = partsOf(error)
    return missing(name, cause.includes(file ?? '') ? cause : `${cause} (${file})`, fix)
  }
}

/** If there is a driver, the user learns before a long download whether it is too old. */
function withoutPlugin(): Check {
  const detail = 'no plugin of XLA, so networks run on the CPU'
  if (!('driver' in nvidiaVersions(''))) return missing(name, detail, `on Linux with a GPU from NVIDIA and its driver: ${installPlugin}`)
  const problem = driverProblem()
  if (problem === undefined) return missing(name, detail, installPlugin)
  const { cause, fix } = partsOf(problem)
  return missing(name, `${detail}; ${cause}`, `${fix}; ${installPlugin} fetches the plugin for CUDA ${cudaMajorOf(cudaRelease.plugin)}`)
}

/** Why this machine cannot run the plugin of `tutti install gpu`. Undefined if it can. */
export function driverProblem(): TuttiError | undefined {
  try {
    requireDriver(cudaMajorOf(cudaRelease.plugin)!)
    return undefined
  } catch (error) {
    if (error instanceof TuttiError) return error
    throw error
  }
}

function partsOf({ message, details: { fix } }: TuttiError): { cause: string; fix: string } {
  const cause = message.replace(/^gpu: | \([^()]*\)$/g, '')
  return { cause, fix: typeof fix === 'string' ? fix : `check that nvidia-smi lists a GPU, and run ${installPlugin}` }
}
