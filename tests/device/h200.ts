/** Compiles programs with NVIDIA's plugin for an H200, which needs no GPU. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compileOptions, xlaFlags } from '../../src/nn/runtime/device/compile-options.ts'
import { programOf } from '../../src/nn/runtime/device/device.ts'
import { options, Plugin, text } from '../../src/nn/runtime/device/pjrt.ts'

/** The data sheet, as a GpuTargetConfigProto. */
const target = `platform_name: "CUDA" device_description_str: "H200" dnn_version_info { major: 9 minor: 30 } runtime_version { major: 13 }
  gpu_device_info {
    cuda_compute_capability { major: 9 feature_extension: ACCELERATED_FEATURES }
    core_count: 132 fpus_per_core: 128 clock_rate_ghz: 1.98 threads_per_warp: 32
    threads_per_block_limit: 1024 threads_per_core_limit: 2048 registers_per_core_limit: 65536 registers_per_block_limit: 65536
    shared_memory_per_block: ${48 * 1024} shared_memory_per_block_optin: ${227 * 1024} shared_memory_per_core: ${228 * 1024}
    block_dim_limit_x: ${2 ** 31 - 1} block_dim_limit_y: 65535 block_dim_limit_z: 65535
    l2_cache_size: ${50 * 2 ** 20} device_memory_size: ${141 * 2 ** 30} memory_bandwidth: ${4800e9}
  }`

/** XLA reads its flags once, so create only one in a process. */
export class H200 implements Disposable {
  readonly #dump = mkdtempSync(join(tmpdir(), 'tutti-xla-'))
  readonly #plugin: Plugin
  readonly #topology: bigint

  constructor(file: string) {
    process.env['XLA_FLAGS'] = `--xla_dump_to=${this.#dump}`
    this.#plugin = new Plugin(file)
    this.#topology = this.#plugin.call('createTopology', ...text('gpu'), ...options({ target_config: target, topology: '1x1x1' }), 0)[4]!
  }

  /** @returns the optimised module, the kinds of what the host launches, and the memory beside the arguments and results */
  compile(code: string) {
    for (const name of readdirSync(this.#dump)) rmSync(join(this.#dump, name), { recursive: true })
    const executable = this.#plugin.call('compileAhead', this.#topology, programOf(code), ...compileOptions(0, 0, xlaFlags(true)), 0, 0)[5]!
    const temporaryBytes = Number(this.#plugin.call('plannedMemory', executable)[5])
    this.#plugin.call('destroyExecutable', executable)
    const launches = Array.from(this.#read(/thunk_sequence.*\.txt$/).matchAll(/^\d+: k(\w+)/gm), ([, kind]) => kind)
    return { module: this.#read(/after_optimizations\.txt$/), launches, temporaryBytes }
  }

  /** Reads the last of the matching files that XLA has written. */
  #read(pattern: RegExp): string {
    const name = readdirSync(this.#dump).findLast((each) => pattern.test(each))!
    return readFileSync(join(this.#dump, name), 'utf8')
  }

  [Symbol.dispose](): void {
    rmSync(this.#dump, { recursive: true, force: true })
  }
}
