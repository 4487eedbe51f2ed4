/** Training in bfloat16. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { nn, optim } from '../../dist/index.js'
import { findLibrary } from '../../src/nn/runtime/onednn/library.ts'
import { tempFolder } from '../temp-folder.ts'
import { distance, run, sameBits } from '../systems/small-run.ts'

const folder = tempFolder('precision')
const library = findLibrary()
const spec = { model: nn.mlp([21, 128, 128, 3]), globalBatchSize: 256, optimizer: optim.sgd({ learningRate: 0.05 }) } as const
const optionsIn = (out: string) => JSON.parse(readFileSync(join(out, 'config.json'), 'utf8')).options

describe('precision bfloat16', () => {
  describe.runIf(!('problem' in library) && library.instructions.bfloat16)('on a processor that has it', () => {
    it('learns almost the same as float32, and the record names it', async () => {
      const out = join(folder, 'rounded')
      const twice = { ...spec, system: 'bsp', workers: 2 }
      const difference = distance(await run({ ...twice, precision: 'bfloat16', out }), await run(twice))
      expect(difference).toBeGreaterThan(1e-6)
      expect(difference).toBeLessThan(1e-2)
      expect(optionsIn(out)).toMatchObject({ driver: 'onednn', precision: 'bfloat16' })
    })

    it('is kept by a resumed run, unless that asks for float32', async () => {
      const first = { ...spec, system: 'solo', until: { steps: 6 }, precision: 'bfloat16' } as const
      const [resume, other] = [join(folder, 'half'), join(folder, 'other half')]
      for (const out of [resume, other]) await run({ ...first, until: { steps: 3 }, out })
      const whole = await run(first)
      const { precision: _, ...later } = first
      expect(sameBits(await run({ ...later, resume }), whole)).toBe(true)
      expect(sameBits(await run({ ...later, resume: other, precision: 'float32' }), whole)).toBe(false)
    })
  })

  it('is rejected together with ONNX Runtime', async () => {
    await expect(run({ ...spec, precision: 'bfloat16', driver: 'onnxruntime' })).rejects.toThrow('precision bfloat16 needs oneDNN')
  })

  it.each([{ TUTTI_ONEDNN: 'off' }, { ONEDNN_MAX_CPU_ISA: 'AVX2' }])('falls back to float32 with a warning with %o', (settings) => {
    const out = join(folder, Object.keys(settings).join())
    const args = ['dist/cli/main.js', 'run', '--workload', 'mlp/waveform', '--steps', '2', '--precision', 'bfloat16', '--out', out]
    const { status, stderr } = spawnSync(process.execPath, args, { env: { ...process.env, ...settings }, encoding: 'utf8' })
    expect(status).toBe(0)
    expect(stderr).toContain('the run uses float32 instead of bfloat16, because')
    expect(optionsIn(out)).not.toHaveProperty('precision')
  })
})
