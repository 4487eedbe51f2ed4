/** Compiles programs with NVIDIA's plugin for an A100, which needs no GPU, and counts their kernels and their memory. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { sumOf } from '../../src/base/sums.ts'
import { updateGraph, type UpdateSpec } from '../../src/engine/device/update-graph.ts'
import { networkLayout } from '../../src/engine/roles/network.ts'
import { maskInputs } from '../../src/nn/forms.ts'
import { slotsOf } from '../../src/nn/optimizer-spec.ts'
import type { Precision } from '../../src/nn/runtime/choice/driver-plan.ts'
import { compileOptions } from '../../src/nn/runtime/device/compile-options.ts'
import { programOf } from '../../src/nn/runtime/device/device.ts'
import { lowerToHlo } from '../../src/nn/runtime/device/hlo/lower-graph.ts'
import { options, Plugin, text } from '../../src/nn/runtime/device/pjrt.ts'
import { trainingGraph } from '../../src/nn/training-graph.ts'
import type { ModelCase } from '../models/cases.ts'

/** The data sheet of an A100 with 40 GB, as a GpuTargetConfigProto. */
const target = `platform_name: "CUDA" device_description_str: "A100" dnn_version_info { major: 9 minor: 12 } runtime_version { major: 13 }
  gpu_device_info {
    cuda_compute_capability { major: 8 } core_count: 108 fpus_per_core: 64 clock_rate_ghz: 1.41 threads_per_warp: 32
    threads_per_block_limit: 1024 threads_per_core_limit: 2048 registers_per_core_limit: 65536 registers_per_block_limit: 65536
    shared_memory_per_block: ${48 * 1024} shared_memory_per_block_optin: ${163 * 1024} shared_memory_per_core: ${164 * 1024}
    block_dim_limit_x: ${2 ** 31 - 1} block_dim_limit_y: 65535 block_dim_limit_z: 65535
    l2_cache_size: ${40 * 2 ** 20} device_memory_size: ${40 * 2 ** 30} memory_bandwidth: ${1555e9}
  }`

export interface Compiled {
  /** The kernels, library calls and copies. Those in a loop count once. */
  readonly kernels: number
  /** Those of them that are convolutions of cuDNN. */
  readonly convolutions: number
  /** The arguments, the results and the temporary memory. */
  readonly bytes: number
  readonly cpuSeconds: number
}

/** The processor time of this process and of its finished children, such as `ptxas`. */
function cpuSeconds(): number {
  const ticks = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ').slice(11, 15)
  return sumOf(ticks.map(Number)) / 100
}

/** XLA reads its flags once, so create only one in a process. */
export class A100 implements Disposable {
  readonly #dump = mkdtempSync(join(tmpdir(), 'tutti-xla-'))
  readonly #plugin: Plugin
  readonly #topology: bigint

  constructor(file: string) {
    // Command buffers would hide the kernels in them.
    process.env['XLA_FLAGS'] = `${process.env['XLA_FLAGS'] ?? ''} --xla_dump_to=${this.#dump} --xla_gpu_enable_command_buffer=`
    this.#plugin = new Plugin(file)
    this.#topology = this.#plugin.call('createTopology', ...text('gpu'), ...options({ target_config: target, topology: '1x1x1' }), 0)[4]!
  }

  compile(code: string): Compiled {
    for (const name of readdirSync(this.#dump)) rmSync(join(this.#dump, name), { recursive: true })
    const from = cpuSeconds()
    const executable = this.#plugin.call('compileAhead', this.#topology, programOf(code), ...compileOptions(0, 0, true), 0, 0)[5]!
    const seconds = cpuSeconds() - from
    const [, , args, results, reused, temporary] = Array.from(this.#plugin.call('plannedMemory', executable), Number)
    this.#plugin.call('destroyExecutable', executable)
    const file = readdirSync(this.#dump).find((name) => name.endsWith('thunk_sequence.txt'))!
    const kinds = Array.from(readFileSync(join(this.#dump, file), 'utf8').matchAll(/^\s*(?:\d+: )?k(\w+)/gm), ([, kind]) => kind!)
    const kernels = kinds.filter((kind) => !/^(Sequential|While|WaitForStreams)$/.test(kind)).length
    const convolutions = kinds.filter((kind) => kind === 'Convolution').length
    return { kernels, convolutions, bytes: args! + results! - reused! + temporary!, cpuSeconds: seconds }
  }

  /** Compiles the gradient and the update of a step. The state of the optimiser needs memory during both. */
  compileStep(
    { model: make, loss, optimizer, batchSize }: Pick<ModelCase, 'model' | 'loss' | 'optimizer' | 'batchSize'>,
    precision?: Precision,
  ): Compiled {
    const model = make()
    const ranges = networkLayout(model).ranges.filter(({ update }) => update !== 'nothing')
    const masks = Object.fromEntries(maskInputs(model).map(({ name, rate }, stream) => [name, { stream, keep: 1 - rate }]))
    const gradient = this.compile(lowerToHlo(trainingGraph(model, loss), { batchSize, masks, precision }).code)
    const update = this.compile(lowerToHlo(updateGraph(ranges, { optimizer } as UpdateSpec), { batchSize: 1 }).code)
    const stateBytes = 4 * slotsOf(optimizer).length * sumOf(ranges.map(({ length }) => length))
    return {
      kernels: gradient.kernels + update.kernels,
      convolutions: gradient.convolutions,
      bytes: Math.max(gradient.bytes + stateBytes, update.bytes),
      cpuSeconds: gradient.cpuSeconds + update.cpuSeconds,
    }
  }

  [Symbol.dispose](): void {
    rmSync(this.#dump, { recursive: true, force: true })
  }
}
