import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import sharp from 'sharp'
import { beforeAll, describe, expect, it } from 'vitest'
import { data, loadModel, loadPretrained, optim, train, type TrainedModel } from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'
import { expectedOutputs, picture, tinyModel, writePets } from './image-fixtures.ts'
import { largestDifference } from './largest-difference.ts'

describe('images for a pretrained model', () => {
  const folder = tempFolder('image-rows')
  const pets = join(folder, 'pets')
  let vit: TrainedModel
  /** The bytes of the picture, with the channels of each pixel next to each other, and as planes. */
  let [interleaved, planes] = [new Uint8Array(), new Uint8Array()]
  beforeAll(async () => {
    vit = await loadPretrained(tinyModel('vit'))
    interleaved = new Uint8Array(await sharp(picture).raw().toBuffer())
    planes = interleaved.map((_, at) => interleaved[3 * (at % (45 * 67)) + Math.floor(at / (45 * 67))]!)
    await writePets(pets)
    return () => vit.close()
  })

  it('resizes datasets like files, whatever their layout and their own normalisation', async () => {
    const sets = [
      data.fromArrays({ features: planes, shape: [1, 3, 45, 67], normalize: { scale: 1 / 64, shift: -2 } }),
      data.fromArrays({ features: interleaved, shape: [1, 45, 67, 3] }),
      data.fromArrays({ features: Float32Array.from(planes, (value) => value / 255), shape: [1, 3, 45, 67] }),
    ]
    for (const rows of [[picture], ...sets])
      expect(largestDifference((await vit.predict(rows)).values, expectedOutputs['vit']!)).toBeLessThan(1e-4)
  })

  it('reads one channel as grey', async () => {
    const grey = planes.slice(0, 45 * 67)
    await sharp(grey, { raw: { height: 45, width: 67, channels: 1 } }).toFile(join(folder, 'grey.png'))
    const { values } = await vit.predict([join(folder, 'grey.png')])
    expect((await vit.predict(data.fromArrays({ features: grey, shape: [1, 45, 67] }))).values).toEqual(values)
  })

  it('keeps the order of rows across batches and concurrent calls', async () => {
    const files = ['blue', 'red'].flatMap((name) => [0, 1, 2, 3, 4, 5, 6, 7, 8].map((number) => join(pets, name, `${number}.png`)))
    const [all, reversed] = await Promise.all([vit.predict(files), vit.predict(files.toReversed())])
    expect(all.shape).toEqual([18, 3])
    expect(largestDifference(reversed.values, all.values.subarray(-3))).toBeLessThan(1e-4)
    expect(largestDifference(all.values, (await vit.predict([files[0]!])).values)).toBeLessThan(1e-4)
    const read = await data.readFile(pets, { resize: vit.table.image })
    expect(largestDifference((await vit.predict(read)).values, all.values)).toBeLessThan(1e-4)
  })

  it('refuses rows that are not images', async () => {
    const bright = data.fromArrays({ features: Float32Array.from(planes), shape: [1, 3, 45, 67] })
    const table = data.fromArrays({ features: Float32Array.of(0, 1, 1, 0), shape: [2, 2], target: Int32Array.of(0, 1) })
    await expect(vit.predict(bright)).rejects.toThrow('has values that are not pixels — expected bytes, or numbers from 0 to 1, got 128')
    await expect(vit.predict(table)).rejects.toThrow('are not images — expected [channels, height, width]')
    await expect(train({ model: vit, data: table, optimizer: optim.sgd({ learningRate: 0.1 }), until: { steps: 1 } })).rejects.toThrow(
      'are not images',
    )
    await expect(vit.predict(picture as never)).rejects.toThrow('expected a list of files, got one string')
    await expect(vit.predict([picture, 3] as never)).rejects.toThrow('got 3 in row 1')
    await expect(vit.predict([picture, join(folder, 'none.png')])).rejects.toThrow('none.png: cannot be opened')
    await expect(loadPretrained(tinyModel('gpt2'), { imageSize: 32 })).rejects.toThrow('reads no images')
  })

  it.each([
    ['dinov2', 'threads'],
    ['resnet-body', 'threads'],
    ['vit', 'mpi'],
  ] as const)('fine-tunes %s on %s with images of another size, and saves how it reads files', async (name, fabric) => {
    const body = await loadPretrained(tinyModel(name))
    const rows = await data.readFile(pets, { size: 9 })
    const settings = { optimizer: optim.adam({ learningRate: 0.02 }), globalBatchSize: 18, until: { steps: 40 } }
    const run = await train({ model: body.replaceHead(2), data: rows, validation: rows, system: 'bsp', workers: 2, fabric, ...settings })
    mkdirSync(join(folder, name))
    run.model.save(join(folder, name, 'pets.onnx'))
    await using saved = loadModel(join(folder, name, 'pets.onnx'))
    expect(saved.table.image).toEqual(body.table.image)
    expect((await saved.predict([join(pets, 'red', '3.png'), join(pets, 'blue', '4.png')])).labels).toEqual(['red', 'blue'])
  })
})
