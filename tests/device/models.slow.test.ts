/** Imported and pretrained models learn and predict the same on XLA's CPU plugin as on the CPU. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { lacksPlugins, relativeError } from './plugins.ts'
import { optim, readRun, runWorkload, train } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { openRecorded, recordedNames, recordedRows } from '../engine/pytorch-models.ts'
import { reviews, tinyEncoder } from '../pretrained/tiny-encoders.ts'
import { workingFolder } from '../working-folder.ts'
import { release, slowSample } from '../slow.ts'

const home = workingFolder('device-models')
const lines = reviews(64).map(({ text, label }) => `${text},${label}`)
writeFileSync(join(home, 'reviews.csv'), `text,label\n${lines.join('\n')}\n`)

async function output(line: string): Promise<string> {
  const { exitCode, stdout, stderr } = await tutti(...line.split(' '))
  expect(exitCode, stderr).toBe(0)
  return stdout
}

/** Each model needs seconds to compile, so `MATRIX=all` is needed for the others. */
const imported = process.env['MATRIX'] === 'all' ? recordedNames : ['indexing', 'dlrm', 'gru', 'unet']
const cases = [
  ...imported.map((name) => ({ name, system: 'solo', workers: 1 })),
  ...['tp', 'fsdp', 'gpipe'].map((system) => ({ name: 'dlrm', system, workers: 2 })),
]

describe.skipIf(lacksPlugins())('on the device', () => {
  it.each(cases)('$name from PyTorch learns and predicts as there with $system', slowSample(0), async ({ name, ...spread }) => {
    const { model, dataset, features, before, after } = openRecorded(name, home)
    const recipe = {
      precision: 'float32',
      loss: 'mean-squared-error',
      optimizer: optim.sgd({ learningRate: 0.05 }),
      until: { steps: 3 },
    } as const
    await using trained = (await train({ model, data: dataset, ...recipe, ...spread, globalBatchSize: recordedRows, device: 'gpu' })).model
    const { values } = await trained.predict(features, { batchSize: recordedRows, device: 'gpu' })
    expect(relativeError(values, after)).toBeLessThan(1e-3 * relativeError(before, after))
  })

  it('the commands fine-tune the adapters of an encoder, and predict', release, async () => {
    const run = `run --model ${tinyEncoder()} --data reviews.csv --target label --adapt 2 --steps 4 --workers 2 --precision float32`
    await output(`${run} --out cpu`)
    expect(await output(`${run} --out gpu --device gpu`)).toMatch(/^device +software device; a step uploads/m)
    expect(readRun('gpu').summary.finalLoss).toBeCloseTo(readRun('cpu').summary.finalLoss!, 4)
    const predicted = async (device: string) =>
      (await output(`predict gpu reviews.csv --values --device ${device}`)).match(/-?\d\.\d+/g)!.map(Number)
    expect(relativeError(await predicted('gpu'), await predicted('cpu'))).toBeLessThan(1e-3)
  })

  it('runWorkload takes the device', release, async () => {
    const { summary } = await runWorkload('mlp/waveform', { device: 'gpu', fabric: 'virtual', until: { steps: 1 } })
    expect(summary.device).toMatchObject({ isSoftware: true })
  })
})
