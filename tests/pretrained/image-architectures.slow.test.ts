import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { loadPretrained, type PretrainedOptions } from '../../src/nn/inference/load-pretrained.ts'
import type { Predictions } from '../../src/nn/predictor.ts'
import { imagenetClasses } from '../../src/nn/pretrained/architectures/imagenet-classes.ts'
import { hasHubModel } from '../hub.ts'
import { tempFolder } from '../temp-folder.ts'
import { changedModel, expectedOutputs, picture, tinyModel } from './image-fixtures.ts'
import { largestDifference } from './largest-difference.ts'

async function predicted(from: string, options?: PretrainedOptions): Promise<Predictions> {
  await using model = await loadPretrained(from, options)
  return await model.predict([picture])
}

describe('pretrained models for images', () => {
  const folder = tempFolder('image-architectures')
  let copies = 0
  const changed = (name: string, file: string, changes: object): string => changedModel(name, join(folder, String(++copies)), file, changes)

  it.each([
    ['resnet', ['dog']],
    ['resnet-body', undefined],
    ['timm-resnet', ['2']],
    ['vit', ['dog']],
    ['dinov2', undefined],
    ['dinov2-classifier', ['cat']],
  ])('computes the outputs of PyTorch for a tiny %s', async (name, labels) => {
    const result = await predicted(tinyModel(name))
    expect(result.shape).toEqual([1, expectedOutputs[name]!.length])
    expect(largestDifference(result.values, expectedOutputs[name]!)).toBeLessThan(1e-4)
    expect(result.labels).toEqual(labels)
  })

  it('interpolates the positions for another imageSize, as transformers does', async () => {
    const { values } = await predicted(tinyModel('vit'), { imageSize: 26 })
    expect(largestDifference(values, expectedOutputs['vit at 26']!)).toBeLessThan(1e-4)
  })

  it('keeps the share of the crop at another imageSize, and refuses sizes that it cannot read', async () => {
    const { model, table } = await loadPretrained(tinyModel('resnet'), { imageSize: 64 })
    expect([model.inputs, table.image]).toEqual([{ image: [3, 64, 64] }, { size: [64, 64], scaleTo: 72, filter: 'bicubic' }])
    await expect(loadPretrained(tinyModel('vit'), { imageSize: 3 })).rejects.toThrow(
      'imageSize is out of range — expected 4 to 1024, got 3',
    )
    await expect(loadPretrained(tinyModel('resnet'), { imageSize: 1e6 })).rejects.toThrow('imageSize is out of range')
  })

  it('reads the sizes of older processors, which are single numbers', async () => {
    const resizeOf = async (name: string, changes: object) =>
      (await loadPretrained(changed(name, 'preprocessor_config.json', { image_processor_type: null, ...changes }))).table.image
    expect(await resizeOf('vit', { size: 20 })).toMatchObject({ size: [20, 20], scaleTo: [20, 20] })
    expect(await resizeOf('resnet', { size: 224 })).toMatchObject({ size: [224, 224], scaleTo: 256 })
    expect(await resizeOf('resnet', { size: 384 })).toMatchObject({ size: [384, 384], scaleTo: [384, 384] })
    expect(await resizeOf('dinov2', { size: 20, crop_size: 16 })).toMatchObject({ size: [16, 16], scaleTo: 20 })
  })

  it('follows a processor that does not rescale the bytes', async () => {
    const inBytes = { do_rescale: false, image_mean: 127.5, image_std: 127.5 }
    const { values } = await predicted(changed('vit', 'preprocessor_config.json', inBytes))
    expect(largestDifference(values, expectedOutputs['vit']!)).toBeLessThan(1e-4)
  })

  it("takes the names of timm's classes from its file", async () => {
    expect((await predicted(changed('timm-resnet', 'config.json', { label_names: ['ant', 'bee', 'fly'] }))).labels).toEqual(['fly'])
    expect([imagenetClasses.length, imagenetClasses[281], imagenetClasses[999]]).toEqual([
      1000,
      'tabby, tabby cat',
      'toilet tissue, toilet paper, bathroom tissue',
    ])
  })

  it.each([
    ['resnet', 'config.json', { downsample_in_bottleneck: true }],
    ['resnet', 'config.json', { downsample_in_first_stage: true }],
    ['resnet', 'config.json', { hidden_act: 'silu' }],
    ['resnet', 'config.json', { num_channels: 1 }],
    ['timm-resnet', 'config.json', { architecture: 'resnet18d' }],
    ['timm-resnet', 'config.json', { model_args: { output_stride: 8 } }],
    ['timm-resnet', 'config.json', { global_pool: 'max' }],
    ['vit', 'config.json', { qkv_bias: false }],
    ['vit', 'config.json', { hidden_act: 'gelu_new' }],
    ['vit', 'preprocessor_config.json', { resample: 0 }],
    ['vit', 'preprocessor_config.json', { image_processor_type: 'MobileViTImageProcessor' }],
    ['vit', 'preprocessor_config.json', { size: { shortest_edge: 16 } }],
    ['dinov2', 'config.json', { use_swiglu_ffn: true }],
    ['dinov2', 'preprocessor_config.json', { crop_size: 100 }],
  ])('refuses a variant of %s: %s with %j', async (name, file, changes) => {
    await expect(loadPretrained(changed(name, file, changes))).rejects.toThrow(/^[^\n]* — expected .*export the model to ONNX/)
  })

  it('does not guess the preprocessing', async () => {
    const copy = changed('vit', 'config.json', {})
    rmSync(join(copy, 'preprocessor_config.json'))
    await expect(loadPretrained(copy)).rejects.toThrow('does not say how to resize images — expected preprocessor_config.json')
  })

  it.for(['timm/resnet18.a1_in1k', 'microsoft/resnet-50', 'facebook/dinov2-small'])(
    'computes the outputs of PyTorch for %s',
    { timeout: 300_000 },
    async (name, { skip }) => {
      if (!(await hasHubModel(name))) skip()
      const { values, labels } = await predicted(`hf:${name}`, { offline: false })
      expect(largestDifference(values, expectedOutputs[`hf:${name}`]!)).toBeLessThan(2e-3)
      expect(labels).toEqual(name.includes('resnet') ? ['prayer rug, prayer mat'] : undefined)
    },
  )
})
