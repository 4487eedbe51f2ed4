/** The workload for a new language model on the user's text. */
import { DataError } from '../../base/errors.ts'
import { sumOf } from '../../base/sums.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { fromRecords } from '../../data/convert/from-records.ts'
import { endId } from '../../data/corpora/vocabulary.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { optim } from '../../nn/optim.ts'
import { init } from '../../nn/parameter.ts'
import { gpt2Network } from '../../nn/pretrained/architectures/gpt2.ts'
import { learnTokenizer } from '../../nn/pretrained/learn-tokenizer.ts'
import { textsOf } from '../../nn/pretrained/text-rows.ts'
import { passagesOf } from '../../nn/pretrained/passages.ts'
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
  const [trainLines, testLines] = rows.test ? [linesOf(rows), linesOf(rows.test)] : withEndHeldOut(linesOf(rows))
  const { json, size: vocabulary } = learnTokenizer(trainLines, defaults.vocabulary, 'running text')
  const text = { tokenizer: json, padding: endId, end: endId, column: 'text', isRunning: true }
  const [train, test] = [trainLines, testLines].map((lines) => {
    const records = passagesOf(lines, text, steps).map((passage) => ({ text: passage }))
    return fromRecords(records, { name: rows.name, target: 'none', categorical: ['text'], missingValues: [] })
  })
  const data = changeDataset(train!, { test: changeDataset(test!, { name: `${rows.name} test` }) })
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

/** The cut may lie inside a line, because a text may have only one. @throws {DataError} for a very short text */
function withEndHeldOut(lines: readonly string[]): [string[], string[]] {
  const length = sumOf(lines.map((line) => line.length))
  if (length < defaults.leastLength)
    throw new DataError(faultText('run: the text is too short', `at least ${defaults.leastLength} characters`, length, 'use a longer one'))
  let left = Math.floor((1 - defaults.testShare) * length)
  let at = 0
  while (left >= lines[at]!.length) left -= lines[at++]!.length
  const [before, after] = [lines[at]!.slice(0, left).toWellFormed(), lines[at]!.slice(left).toWellFormed()]
  return [
    [...lines.slice(0, at), before],
    [after, ...lines.slice(at + 1)],
  ]
}
