/** The files of a complete installation, and the context of the steps that write them. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { sumOf } from '../../../base/sums.ts'
import type { CudaRelease } from '../../../nn/runtime/device/cuda-release.ts'

export interface InstallWork {
  readonly signal: AbortSignal
  readonly onProgress: (phase: 'download' | 'verify' | 'unpack' | 'send', doneBytes: number, totalBytes: number) => void
}

export const filesOf = ({ wheels }: CudaRelease): [path: string, sizeBytes: number][] =>
  wheels.flatMap(({ files }) => Object.entries(files))

export const unpackedBytes = (release: CudaRelease): number => sumOf(filesOf(release).map(([, sizeBytes]) => sizeBytes))

export const isProgram = (path: string): boolean => path.includes('/bin/')

/** It checks every file, because programs that clean caches delete single ones. */
export function isInstalled(release: CudaRelease, folder: string): boolean {
  try {
    return filesOf(release).every(([path, sizeBytes]) => statSync(join(folder, path)).size === sizeBytes)
  } catch {
    return false
  }
}
