import { readFileSync } from 'node:fs'
import { BackendError, messageOf } from '../errors.ts'
import type { Segment, SharedMemory } from '../memory/segment.ts'
import type { KernelExports } from './exports.ts'
import type { Kernels } from './kernels.ts'
import { segmentKernels } from './segment-kernels.ts'

const instances = new WeakMap<Segment, Kernels>()
let wasm: WebAssembly.Module | undefined

/**
 * The SIMD kernels on `segment` for the calling thread. kernels.wasm is compiled once per thread, and instantiated once per segment.
 *
 * @throws {BackendError} if kernels.wasm is missing, or the engine has no SIMD or threads.
 */
export function kernelsFor(segment: Segment): Kernels {
  const known = instances.get(segment)
  if (known) return known
  const kernels = segmentKernels(segment, exportsFor(segment))
  instances.set(segment, kernels)
  return kernels
}

const exported = new WeakMap<Segment, KernelExports>()

/** The raw exports of kernels.wasm on `segment`, for the typed wrappers in this folder. */
export function exportsFor(segment: Segment): KernelExports {
  const known = exported.get(segment)
  if (known) return known
  const exports = instantiateKernels(segment.memory)
  exported.set(segment, exports)
  return exports
}

/** A new instance of kernels.wasm. The build derives its type from the sources in assembly/. */
export function instantiateKernels(memory: SharedMemory): KernelExports {
  return new WebAssembly.Instance(kernelModule(), { env: { memory } }).exports as unknown as KernelExports
}

/** The compiled kernels.wasm, which can also be passed to other threads. */
export function kernelModule(): WebAssembly.Module {
  if (wasm) return wasm
  const file = new URL('./kernels.wasm', import.meta.url)
  try {
    wasm = new WebAssembly.Module(readFileSync(file))
    return wasm
  } catch (cause) {
    throw new BackendError(
      `kernels: kernels.wasm cannot be loaded — expected a readable module at ${file.pathname}, got ${messageOf(cause)} ` +
        '(build the package, or use Node 26 or newer)',
      { file: file.href },
      cause,
    )
  }
}
