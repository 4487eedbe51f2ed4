/** NVIDIA's plugin compiles training steps for an A100, with about as many kernels as in the results of `tutti bench device`. */
import { readFileSync } from 'node:fs'
import { afterAll, describe, expect, it } from 'vitest'
import { A100 } from '../../benchmarks/device/a100.ts'
import { cases } from '../../benchmarks/models/cases.ts'
import type { BenchRow } from '../../src/experiments/bench/bench.ts'
import { cudaPlugin, lacksPlugins } from './plugins.ts'

const results = new URL('../../benchmarks/device/results/epyc-avx2-2-cores.json', import.meta.url)

// The counts are those of XLA's defaults.
process.env['XLA_FLAGS'] = ''

describe.skipIf(lacksPlugins())('for an A100', () => {
  let gpu: A100 | undefined
  afterAll(() => gpu?.[Symbol.dispose]())

  // The first layer needs no gradient of its input, and each other convolution has two gradients.
  it.each([
    ['resnet-20', 3 * 19 - 1],
    ['lstm-lm', 0],
  ])('%s compiles, and cuDNN computes its %i convolutions', (name, convolutions) => {
    gpu ??= new A100(cudaPlugin)
    const compiled = gpu.compileStep(cases.find((each) => each.name === name)!)
    const { rows } = JSON.parse(readFileSync(results, 'utf8')) as { readonly rows: readonly BenchRow[] }
    const recorded = (unit: string): number => rows.find((row) => row.case === name && row.unit === unit)!.ours
    expect(compiled.convolutions).toBe(convolutions)
    expect(compiled.kernels).toBeLessThanOrEqual(1.1 * recorded('kernels'))
    expect(compiled.bytes / 2 ** 20).toBeLessThanOrEqual(1.1 * recorded('MiB'))
  })
})
