/** The real wheels, as `tutti install gpu` has installed them during the set-up. */
import { readFileSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { findPlugin } from '../../src/nn/runtime/device/find-plugin.ts'
import { nvidiaVersions } from '../../src/nn/runtime/device/nvidia.ts'
import { runCommand } from '../cli/start-command.ts'
import { tempFolder } from '../temp-folder.ts'
import { H200 } from './h200.ts'
import { cudaCache, cudaPlugin, lacksPlugins } from './plugins.ts'

const programs = tempFolder('other-toolkit')

/** XLA takes this function from libdevice. */
const sine = `func.func @main(%x: tensor<64xf32>) -> tensor<64xf32> {
  %y = stablehlo.sine %x : tensor<64xf32>
  return %y : tensor<64xf32>
}`

describe.skipIf(lacksPlugins())('the installation for GPUs', () => {
  beforeAll(() => {
    vi.stubEnv('XDG_CACHE_HOME', cudaCache)
    vi.stubEnv('TUTTI_XLA_PLUGIN', '')
  })

  it('is complete', async () => {
    const { stdout } = await runCommand(['install', 'gpu', '--json'])
    expect(JSON.parse(stdout)).toMatchObject({ plugin: cudaPlugin, isNew: false })
  })

  it('loads all its libraries, and compiles although the PATH has a broken ptxas', () => {
    const broken = '#!/bin/sh\necho "Cuda compilation tools, release 13.0, V13.0.88"\n[ "$1" = --version ]\n'
    writeFileSync(join(programs, 'ptxas'), broken, { mode: 0o755 })
    vi.stubEnv('PATH', `${programs}${delimiter}${process.env['PATH']}`)
    using gpu = new H200(findPlugin())
    expect(gpu.compile(sine).module).toContain('sine(')
    expect(nvidiaVersions(cudaPlugin)).toMatchObject({ runtime: '13.5', cublas: '13.11.0', cudnn: '9.30.0' })
    const loaded = new Set(readFileSync('/proc/self/maps', 'utf8').match(/\/tutti\/gpu\/\S+\/lib\/\S+/g))
    expect(loaded.size).toBe(15)
  })
})
