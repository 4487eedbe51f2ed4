import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { load, nn, TuttiError } from 'tutti'
import { expect, it } from 'vitest'
import { onnx } from '../../src/base/files/onnx-proto.ts'
import { tempFolder } from '../temp-folder.ts'
import { savedModels } from './valid-files.ts'

const folder = tempFolder('checksums')

it.each(Object.entries(savedModels))('a changed bit in %s is an error', async (name, bytes) => {
  const path = join(folder, name)
  writeFileSync(path, bytes)
  await (await load(path)).close()
  // A change in the first bytes only hides the checksum.
  for (let at = bytes.length - 1; at > 40; at -= 37) {
    writeFileSync(path, bytes.with(at, bytes[at]! ^ 1))
    await expect(load(path), `byte ${at}`).rejects.toThrow(TuttiError)
  }
})

it('another program may change the weights of an ONNX file', () => {
  const model = onnx.ModelProto.decode(savedModels['network.onnx'])
  expect(model.docString).toBe('')
  model.graph!.initializer!.find(({ name }) => name === 'd2.bias')!.rawData = new Uint8Array(8)
  expect([...nn.importOnnx(onnx.ModelProto.encode(model).finish()).values['d2.bias']!]).toEqual([0, 0])
})
