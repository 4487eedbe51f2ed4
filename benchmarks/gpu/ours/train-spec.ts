/** The options of `train` for a case. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { data, type Dataset, loadPretrained, type Model, nn, type TrainedModel } from 'tutti'
import { type GpuCase, imageScale } from '../cases.ts'

export async function trainSpec(each: GpuCase, folder: string) {
  const { optimizer, batchSize, gradClipNorm, augmentation } = each
  return {
    model: await modelOf(each, folder),
    data: rowsOf(each, folder),
    loss: each.rowKind === 'fields' ? 'binary-cross-entropy' : 'cross-entropy',
    optimizer,
    globalBatchSize: batchSize,
    ...(gradClipNorm && { gradClipNorm }),
    ...(augmentation && { augmentation }),
    device: 'gpu',
  } as const
}

async function modelOf({ name, rowShape, ids = 0, rank }: GpuCase, folder: string): Promise<Model | TrainedModel> {
  if (name === 'mlp') return nn.mlp([784, 512, 256, 10])
  if (name === 'resnet-20') return nn.resnetCifar(20)
  if (name === 'resnet-50') return nn.resnet(50, { size: rowShape[1] })
  if (name === 'lstm') return nn.lstmLm({ vocabulary: ids, steps: rowShape[0] })
  if (name === 'clicks') return nn.ctrNetwork({ ids, width: 16 })
  const pretrained = await loadPretrained(join(folder, 'model'), { maxTokens: rowShape[0] })
  return rank === undefined ? pretrained : pretrained.adapt({ rank })
}

function rowsOf({ name, rowKind, rowShape, classes, batchSize }: GpuCase, folder: string): Dataset {
  const bytesOf = (file: string) => new Uint8Array(readFileSync(join(folder, file)))
  const [bytes, target] = [bytesOf('features.bin'), new Int32Array(bytesOf('target.bin').buffer)]
  const named = { rowShape, target, classes: Array.from({ length: classes }, (_, label) => String(label)) }
  if (rowKind === 'image') return data.fromArrays({ ...named, features: bytes, normalize: imageScale })
  const features = new Int32Array(bytes.buffer)
  if (rowKind === 'fields') return data.fromArrays({ features, rowShape, target: Float32Array.from(target) })
  const rows = data.fromArrays({ ...named, features, targetWidth: rowKind === 'running text' ? rowShape[0] : 1 })
  // The LSTM carries its state from batch to batch.
  return name === 'lstm' ? { ...rows, order: { kind: 'sequential', streams: batchSize } } : rows
}
