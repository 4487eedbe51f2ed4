/** Translates the test sentences of a run, and scores them with BLEU. */
import { join } from 'node:path'
import { replaceFile, writeFailure } from '../../base/files/replace-file.ts'
import { translationsFile } from '../../engine/records/run-folder.ts'
import { readLines } from '../../data/corpora/read-content.ts'
import { endId, padId, unknownId } from '../../data/corpora/vocabulary.ts'
import type { Dataset } from '../../data/dataset.ts'
import { bleuScore } from '../../data/metrics/bleu.ts'
import { whereIs } from '../../data/registry/load.ts'
import { upTo } from '../../base/up-to.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { FinishedRun, ScoreModel } from './workload.ts'
import { throwIfAborted } from '../../base/abort.ts'
import { answerer, notesFor } from '../../nn/inference/answerer.ts'
import { decodeUncached } from '../../nn/inference/generation/decode-uncached.ts'
import { greedy, sampleToken } from '../../nn/inference/generation/sample-token.ts'
import { scoreAnswers } from '../../nn/inference/generation/score-answers.ts'
import { columnsOfExamples, examplesOf } from '../../nn/pretrained/chat/find-examples.ts'
import { type DeviceChoice, deviceOf } from '../../nn/device-choice.ts'
import { gpuBatchSizeOf } from '../../nn/inference/network-answers.ts'

const cpuBatchSize = 16

type Translating = DeviceChoice & Pick<FinishedRun, 'signal'>

type Translate = (model: TrainedModel, test: Dataset, options: Translating) => Promise<{ bleu: number; answers: readonly string[] }>

function scoredBy(translateAll: Translate): ScoreModel {
  return async (model, test, run) => {
    const { epochs, out: dir, onEvent } = run
    // After a shorter run, translating would take longer than the training, and BLEU would be near 0.
    const isShort = epochs < 0.5
    onEvent?.({ type: 'scoring', message: isShort ? 'BLEU needs at least half an epoch' : 'translating the test sentences for BLEU' })
    if (isShort) return {}
    const { bleu, answers } = await translateAll(model, test, run)
    const lines = answers.map((answer) => `${answer.replaceAll(/[\r\n]+/g, ' ')}\n`)
    if (dir !== undefined) writeFailure(() => replaceFile(join(dir, translationsFile), Buffer.from(lines.join(''))))
    return { bleu }
  }
}

/** For the user's pairs of texts. */
export const scorePairs = scoredBy(async (model, test, options) => {
  const examples = examplesOf(test, columnsOfExamples(test, model.table.text!)!)
  const notes = notesFor(model[answerer]())
  const scores = await scoreAnswers(model[answerer](), examples, { intraOpThreads: 1, signal: options.signal, ...deviceOf(options) }, notes)
  notes.warn(model)
  return scores
})

/** For `multi30k`. The references come from the file, because the targets of the rows lack all words outside the vocabulary. */
export const scoreTranslations = scoredBy(async (model, test, options) => {
  const references = await readLines((await whereIs('multi30k')).paths.at(-1)!, {})
  // BLEU would count `<unknown>` as three words.
  const wordOf = (id: number): string => (id <= unknownId ? 'UNK' : test.classes![id]!)
  const answers = (await translate(model, test, options)).map((ids) => ids.map(wordOf).join(' ').replaceAll(' - ', '-'))
  return { bleu: bleuScore(references.slice(0, test.rows), answers, { lowercase: true }), answers }
})

/** Greedy decoding from the source half of each row. */
export async function translate(model: TrainedModel, { rows, features }: Dataset, options: Translating = {}): Promise<number[][]> {
  const batchSize = options.device === 'gpu' ? gpuBatchSizeOf(model) : cpuBatchSize
  await using predictor = await model.predictor({ batchSize, ...deviceOf(options) })
  const width = features.shape[1]!
  const prompts = upTo(rows).map((row) => features.values.subarray(row * width, (row + 1) * width - predictor.shape[0]! + 1))
  const words = prompts.map((): number[] => [])
  function next(row: number, logits: Float32Array): number | undefined {
    const word = sampleToken(logits, greedy, 0)
    if (word === endId || word < 0) return undefined
    words[row]!.push(word)
    return word
  }
  await decodeUncached(predictor, prompts, { width, padding: padId, batchSize, next, onPass: () => throwIfAborted(options.signal) })
  return words
}
