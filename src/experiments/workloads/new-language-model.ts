/** The workload for a new language model on the user's text. */
import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { fromRecords } from '../../data/convert/from-records.ts'
import { endId } from '../../data/corpora/vocabulary.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { optim } from '../../nn/optim.ts'
import { init } from '../../nn/parameter.ts'
import { gpt2Network } from '../../nn/pretrained/architectures/gpt2.ts'
import { learnTokenizer, wordsOf } from '../../nn/pretrained/learn-tokenizer.ts'
import { textsOf } from '../../nn/pretrained/text-rows.ts'
import { tokenizerOf } from '../../nn/pretrained/tokenizer.ts'
import { schedule } from '../../nn/schedule.ts'
import { ownDefaults } from './own-defaults.ts'
import { ownWorkload } from './own-workload.ts'
import type { OwnWorkload, WorkloadOptions } from './workload.ts'

const defaults = ownDefaults.languageModel

/** @param rows - The lines of the text @param id - The name in the record */
export function languageModelWorkload(
  rows: Dataset,
  id: string,
  { system, maxTokens }: WorkloadOptions & { readonly maxTokens?: number | undefined },
): { readonly workload: OwnWorkload; readonly data: Dataset } {
  const steps = Math.max(2, maxTokens ?? defaults.tokens)
  const linesOf = (set: Dataset): string[] => textsOf(set, undefined).texts.map((line) => `${line}\n`)
  const { json, size: vocabulary } = learnTokenizer(linesOf(rows), defaults.vocabulary, 'running text')
  const text = { tokenizer: json, padding: endId, end: endId, column: 'text' }
  const tokenizer = tokenizerOf(text)
  const lengths = new Map<string, number>()
  const lengthOf = (word: string): number => lengths.getOrInsertComputed(word, () => tokenizer.ids(word).length)

  function passagesOf(set: Dataset): Dataset {
    const records = passages(linesOf(set), steps, lengthOf).map((passage) => ({ text: passage }))
    if (records.length > 0) return fromRecords(records, { name: set.name, target: 'none', categorical: ['text'], missingValues: [] })
    throw new DataError(faultText(`run: ${set.name} is too short`, `more than ${steps} tokens`, 'fewer', 'use a longer text'))
  }

  const data = changeDataset(passagesOf(rows), { test: rows.test && passagesOf(rows.test) })
  const { size, learningRate, weightDecay, warmupSteps, batchRows, epochs } = defaults
  const block = { heads: size.heads, activation: 'geluTanh', init: init.normal(0.02) } as const
  const network = gpt2Network(defaults.name, { ...size, vocabulary, positions: steps, steps, block, dropout: 0, isTied: true })
  const globalBatchSize = Math.min(batchRows, data.rows)
  const workload = ownWorkload(id, rows, system, {
    model: () => new TrainedModel(network, {}, { text }),
    recipe: {
      optimizer: optim.adamW({ learningRate, weightDecay }),
      schedule: schedule.warmup(warmupSteps, schedule.cosine()),
      globalBatchSize,
      gradClipNorm: 1,
      loss: 'cross-entropy',
      metric: 'perplexity',
    },
    epochs: Math.min(epochs.most, Math.max(epochs.least, Math.round((defaults.steps * globalBatchSize) / data.rows))),
    evaluations: 10,
  })
  return { workload, data }
}

/** Each passage is just longer than a row, so that its last target is a real token. The next one begins with its last word. */
function passages(lines: readonly string[], steps: number, lengthOf: (word: string) => number): string[] {
  const all: string[] = []
  let words: string[] = []
  let length = 0
  for (const line of lines)
    for (const word of wordsOf(line)) {
      words.push(word)
      length += lengthOf(word)
      if (length <= steps) continue
      all.push(words.join(''))
      words = [word]
      length = lengthOf(word)
    }
  return all
}
