import { ConfigError } from '../../../base/errors.ts'
import type { TrainedModel } from '../../../nn/inference/trained-model.ts'
import { type Asked, type Predicting, refuseFlags } from './answering.ts'
import { imageBlockRows, imageBlocks } from './image-blocks.ts'
import { answererOf } from './network.ts'
import { layoutFlags } from './reading-flags.ts'

const tableFlags = ['keep', 'target', 'header', 'delimiter', 'decimal', 'missingValues', 'indexBase', 'scale', 'shift', ...layoutFlags]

/** Opens a pretrained network that reads images. It returns classes or embeddings. */
export function openImageModel(trained: TrainedModel, asked: Asked): Predicting {
  const { model, table } = trained
  const resize = table.image!
  const [height, width] = resize.size
  refuseFlags(asked, tableFlags, model.name, 'a model that reads numbers', 'one that reads images')
  if ((asked.imageSize ?? height) !== height)
    throw new ConfigError(`predict: the input of ${model.name} is already fixed — expected --image-size ${height}, or none`)
  const batch = asked.typed?.includes('batchSize') ? { batchSize: asked.batchSize } : {}
  const answer = answererOf(trained, asked)
  return {
    name: model.name,
    table,
    input: { name: 'image', width: 3 * height * width },
    readRows: (file, _, context, note) => imageBlocks(file, resize, batch.batchSize ?? imageBlockRows, context, note),
    answer: async (rows) => answer(await trained.predict(rows, batch)),
    [Symbol.asyncDispose]: () => trained.close(),
  }
}
