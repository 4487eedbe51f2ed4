/** Translates the test sentences of `multi30k`, and scores them with BLEU. */
import { join } from 'node:path'
import { replaceFile, writeFailure } from '../../base/files/replace-file.ts'
import { translationsFile } from '../../engine/records/run-folder.ts'
import { readLines } from '../../data/corpora/read-content.ts'
import { endId, padId, unknownId } from '../../data/corpora/vocabulary.ts'
import type { Dataset } from '../../data/dataset.ts'
import { bleuScore } from '../../data/metrics/bleu.ts'
import { joined } from '../../data/rows/row-numbers.ts'
import { whereIs } from '../../data/registry/load.ts'
import { upTo } from '../../base/up-to.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { ScoreModel } from './workload.ts'

const batchSize = 16

/** The references come from the file, because the targets of the rows lack all words outside the vocabulary. */
export const scoreTranslations: ScoreModel = async (model, test, { epochs, out: dir, signal, onEvent }) => {
  // After a shorter run, translating would take longer than the training, and BLEU would be near 0.
  const isShort = epochs < 0.5
  onEvent?.({ type: 'scoring', message: isShort ? 'BLEU needs at least half an epoch' : 'translating the test sentences for BLEU' })
  if (isShort) return {}
  const references = await readLines((await whereIs('multi30k')).paths.at(-1)!, {})
  // BLEU would count `<unknown>` as three words.
  const wordOf = (id: number): string => (id <= unknownId ? 'UNK' : test.classes![id]!)
  const lines = (await translate(model, test, signal)).map((ids) => ids.map(wordOf).join(' ').replaceAll(' - ', '-'))
  if (dir !== undefined) writeFailure(() => replaceFile(join(dir, translationsFile), Buffer.from(`${lines.join('\n')}\n`)))
  return { bleu: bleuScore(references.slice(0, test.rows), lines, { lowercase: true }) }
}

/**
 * Greedy decoding from the source half of each row. The model computes all positions at once, so each pass also guesses the later words.
 * A guess that the next pass confirms saves a pass, and the result stays the same (Jacobi decoding).
 */
export async function translate(model: TrainedModel, { rows, features }: Dataset, signal?: AbortSignal): Promise<number[][]> {
  await using predictor = await model.predictor({ batchSize })
  const [steps, vocabulary] = predictor.shape as [number, number]
  const width = features.shape[1]!
  const first = width - steps + 1
  const sentences = upTo(rows).map((row) => ({
    tokens: Int32Array.from(features.values.subarray(row * width, (row + 1) * width)).fill(padId, first),
    words: [] as number[],
  }))
  const isOpen = ({ words }: (typeof sentences)[number]): boolean => words.length < steps && words.at(-1) !== endId
  for (let open = sentences; open.length > 0; open = open.filter(isOpen)) {
    const batch = open.slice(0, batchSize)
    const { values } = await predictor.predict(joined(batch.map(({ tokens }) => tokens)), { ...(signal && { signal }) })
    for (const [row, { tokens, words }] of batch.entries()) {
      let isFinal = true
      for (let step = words.length; step < steps; step++) {
        const at = (row * steps + step) * vocabulary
        let best = 0
        for (let id = 1; id < vocabulary; id++) if (values[at + id]! > values[at + best]!) best = id
        if (isFinal) words.push(best)
        isFinal &&= best !== endId && tokens[first + step] === best
        if (step + 1 < steps) tokens[first + step] = best
      }
    }
  }
  return sentences.map(({ words }) => words.filter((id) => id !== endId))
}
