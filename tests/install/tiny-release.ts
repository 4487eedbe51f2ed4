import { createHash } from 'node:crypto'
import { zipSync } from 'fflate'
import { type CudaRelease, cudaRelease, type Wheel } from '../../src/nn/runtime/device/cuda-release.ts'

export const ptxas = 'nvidia/cu13/bin/ptxas'

/** A release with the paths of the real one, and its two small wheels by name. @param plugin - The content of its plugin */
export function tinyRelease(plugin: Uint8Array = Buffer.from('plugin')): { release: CudaRelease; contents: Map<string, Uint8Array> } {
  const contents = new Map<string, Uint8Array>()
  function wheel(name: string, path: string, content: Uint8Array): Wheel {
    const bytes = zipSync({ [path]: content, 'include/unused.h': Buffer.from('unused') })
    contents.set(name, bytes)
    return { name, sha256: createHash('sha256').update(bytes).digest('hex'), sizeBytes: bytes.length, files: { [path]: content.length } }
  }
  const wheels = [
    wheel('jax_cuda13_pjrt-1.0-py3-none-any.whl', cudaRelease.plugin, plugin),
    wheel('nvidia_cuda_nvcc-1.0-py3-none-any.whl', ptxas, Buffer.from('#!/bin/sh\necho assembled\n')),
  ]
  return { release: { ...cudaRelease, wheels }, contents }
}
