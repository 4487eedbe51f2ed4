import { faultText } from '../../../base/text/fault-text.ts'
import { ConfigError, TuttiError } from '../../../base/errors.ts'
import { generates } from '../../../nn/inference/generation/generates.ts'
import { TrainedModel } from '../../../nn/inference/trained-model.ts'
import { shorten, stepsOf } from '../../../nn/shorten.ts'
import { reworded } from '../../terminal/failure.ts'
import { type Asked, type Predicting, refuseFlags } from './answering.ts'
import type { Answer } from './answers.ts'
import { answererOf } from './network.ts'
import { textBlocks } from './text-blocks.ts'
import { generationFlags } from './text-flags.ts'

/** The texts of a block are sorted by length, so a larger block needs less padding. But the progress moves only between blocks. */
const blockRows = 512

/** Prompts take seconds, so a block is one batch. */
const usualPrompts = 16

/** Opens a network that reads texts. It returns classes, embeddings, or generated text. */
export function openTextModel(whole: TrainedModel, asked: Asked): Predicting {
  const { name } = whole.model
  const isGenerator = generates(whole)
  const got = isGenerator ? 'one that generates text' : 'one that classifies or embeds texts'
  refuseFlags(asked, ['scale', 'shift', 'decimal', 'missingValues', 'indexBase', 'dates'], name, 'a model that reads numbers', got)
  refuseFlags(asked, ['target'], name, 'a model that reads all other columns', 'one that reads only the column of --text')
  if (isGenerator) refuseFlags(asked, ['top', 'values'], name, 'a classifier', got)
  else refuseFlags(asked, generationFlags, name, 'a model that generates text', got)
  const trained = isGenerator ? whole : shortened(whole, asked.maxTokens)
  const batch = asked.typed?.includes('batchSize') ? { batchSize: asked.batchSize } : {}
  const scored = isGenerator ? undefined : answererOf(trained, asked)

  const answer = async (texts: readonly string[], signal: AbortSignal | undefined): Promise<readonly Answer[]> => {
    if (scored) return scored(await trained.predict(texts, batch))
    const flags = [...generationFlags, 'maxTokens' as const].flatMap((flag) => (asked[flag] === undefined ? [] : [[flag, asked[flag]]]))
    const made = await trained.predict(texts, { ...batch, ...Object.fromEntries(flags), signal }).catch((error: unknown) => {
      throw withFlags(error)
    })
    return made.texts!.map((text) => ({ text }))
  }
  const reading = {
    trainedOn: trained.table.text!.column,
    blockRows: isGenerator ? (batch.batchSize ?? usualPrompts) : Math.max(blockRows, batch.batchSize ?? 0),
  }
  return {
    name,
    table: trained.table,
    input: { name: 'tokens', width: stepsOf(trained.model) },
    readRows: (file, flags, context, note) => textBlocks(file, { ...flags, text: asked.text, ...reading, note }, context),
    answer: (rows, _, signal) => answer(rows as readonly string[], signal),
    [Symbol.asyncDispose]: () => trained.close(),
  }
}

/** A model from the hub is already built for `--max-tokens`. A saved one can only become shorter. */
function shortened(trained: TrainedModel, maxTokens: number | undefined): TrainedModel {
  const steps = stepsOf(trained.model)
  if (maxTokens === undefined || maxTokens === steps) return trained
  if (maxTokens >= 3 && maxTokens < steps) return new TrainedModel(shorten(trained.model, maxTokens), trained.values, trained.table)
  throw new ConfigError(faultText('predict: --max-tokens is out of range', `3 to ${steps}`, maxTokens, 'leave it out for the default'))
}

/** Replaces the names of options in an error of the library with their flags. */
export function withFlags(error: unknown): unknown {
  if (!(error instanceof TuttiError)) return error
  const message = error.message
    .replace(/\bmaxTokens\b/, '--max-tokens')
    .replace(/\bimageSize\b/, '--image-size')
    .replace(/^predict: tokens /, 'predict: --tokens ')
  return message === error.message ? error : reworded(error, message)
}
