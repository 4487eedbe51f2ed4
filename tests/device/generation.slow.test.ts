/** Generation with the key-value cache on the device writes the texts of the CPU. */
import { fileURLToPath } from 'node:url'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { lacksPlugins } from './plugins.ts'
import { loadPretrained } from '../../src/index.ts'
import { Device } from '../../src/nn/runtime/device/device.ts'
import { slowSample } from '../slow.ts'

const folderOf = (name: string): string => fileURLToPath(new URL(`../golden/pretrained/${name}`, import.meta.url))

describe.skipIf(lacksPlugins())('on the device', () => {
  // Mistral has a sliding window, and Qwen3 normalises its heads.
  it.each(['gpt2', 'mistral', 'qwen3'])('%s draws the same tokens, also when prompts wait for a slot', slowSample(0), async (name) => {
    await using model = await loadPretrained(folderOf(name))
    const prompts = ['a', 'a b c d', 'the end', 'b', 'c a']
    const options = { tokens: 12, topK: 3, temperature: 2, batchSize: 2 }
    expect(await model.predict(prompts, { ...options, device: 'gpu' })).toEqual(await model.predict(prompts, options))
  })

  it('penalises the same tokens', async () => {
    await using model = await loadPretrained(folderOf('llama'))
    const options = { tokens: 12, temperature: 0, repetitionPenalty: 3 }
    expect(await model.predict(['a b'], { ...options, device: 'gpu' })).toEqual(await model.predict(['a b'], options))
  })

  it('a prompt of several passes gives the same text, and the second call uploads no weights', async () => {
    await using model = await loadPretrained(folderOf('llama'))
    const [prompts, options] = [['a b c '.repeat(25)], { tokens: 8, temperature: 0 }]
    const expected = await model.predict(prompts, options)
    expect(await model.predict(prompts, { ...options, device: 'gpu' })).toEqual(expected)
    const upload = vi.spyOn(Device.prototype, 'upload')
    onTestFinished(() => upload.mockRestore())
    expect(await model.predict(prompts, { ...options, device: 'gpu' })).toEqual(expected)
    expect(upload.mock.calls.filter(([array]) => !(array instanceof Int32Array))).toEqual([])
    const rounded = await model.predict(prompts, { ...options, device: 'gpu', precision: 'bfloat16' })
    expect(rounded.values[0]).toBe(expected.values[0])
  })
})
