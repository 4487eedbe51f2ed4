/** The thread that `data/preprocessing/embedding/encoder-thread.ts` starts. It loads a pretrained model, and returns the embeddings of texts. */
import { workerData } from 'node:worker_threads'
import { faultText } from '../../base/text/fault-text.ts'
import { ConfigError, errorToJSON } from '../../base/errors.ts'
import { outputNamed } from '../graph/graph.ts'
import type { Encoded, EncoderReply, EncoderRequest, EncoderSetup } from '../../data/preprocessing/embedding/encoder-thread.ts'
import type { PretrainedOptions } from '../pretrained/read-pretrained.ts'
import type { TrainedModel } from './trained-model.ts'
import type { ModelFolder } from '../pretrained/hub/model-folder.ts'
import { thisWorker } from '../../data/splits/this-worker.ts'
import type { PredictorOptions } from '../predictor.ts'
import { watchValues } from './unseen-values.ts'
import { forwardWarnings } from '../../base/forward-warnings.ts'
import { embedsTexts, readingWhole } from './pool-windows.ts'

const { source, received, maxTokens, isBasic, cutsLong, place, port, sent } = workerData as EncoderSetup
thisWorker.place = place
let encoder: TrainedModel | undefined
const files = new Map<string, string>()

function send(reply: EncoderReply): void {
  port.postMessage(reply)
  Atomics.add(sent, 0, 1)
  Atomics.notify(sent, 0)
}

async function load(): Promise<TrainedModel> {
  // The imports are late, so that the caller gets their errors, such as a missing package.
  const { readPretrained } = await import('../pretrained/read-pretrained.ts')
  const { TrainedModel } = await import('./trained-model.ts')
  const options: PretrainedOptions = { ...(maxTokens && { maxTokens }), onProgress: (progress) => send({ progress }) }
  const { model, values, table } = await readPretrained(await openFolder(options), options, isBasic)
  const loaded = watchValues(new TrainedModel(model, values, readingWhole(table, !maxTokens && !isBasic && !cutsLong)))
  const got = otherKind(loaded)
  if (got === undefined) return loaded
  const what = `TextEmbedder: ${loaded.table.origin!.name} gives no text embeddings`
  throw new ConfigError(faultText(what, 'a text encoder', got, 'use a model such as hf:sentence-transformers/all-MiniLM-L6-v2'))
}

/** Adds each file that is read to `files`, because workers on other hosts need the same ones. */
async function openFolder(options: PretrainedOptions): Promise<ModelFolder> {
  if (received) return { origin: received.origin, file: async (name) => received.files.get(name) }
  const { openModelFolder } = await import('../pretrained/hub/model-folder.ts')
  const folder = await openModelFolder(source, options)
  return {
    ...folder,
    async file(name) {
      const path = await folder.file(name)
      if (path !== undefined) files.set(name, path)
      return path
    },
  }
}

/** The kind of the model, or undefined if it returns one embedding for each text. */
function otherKind({ model, table }: TrainedModel): string | undefined {
  if (!table.text) return 'a model that reads no text'
  const { shape } = outputNamed(model.graph, 'output')
  if (shape.length !== 2 || shape[0] !== 'batch') return 'a model that predicts tokens'
  return embedsTexts(model, table) ? undefined : 'a model with a prediction head'
}

async function answer(request: EncoderRequest): Promise<Encoded | undefined> {
  if (request === 'close') {
    await encoder?.close()
    return undefined
  }
  encoder ??= await load()
  const { values } = await encoder.predict(request.texts, request.computing as PredictorOptions)
  return { origin: encoder.table.origin!, files, values }
}

forwardWarnings((warning) => send({ warning }))

// The caller is blocked, so it would not see the event `error` of this thread.
process.on('uncaughtException', (error) => send({ error: errorToJSON(error) }))

port.on('message', (request: EncoderRequest) => {
  answer(request).then(
    (result) => send({ result }),
    (error: unknown) => send({ error: errorToJSON(error) }),
  )
})
