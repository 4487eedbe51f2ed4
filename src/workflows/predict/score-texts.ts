import { basename } from 'node:path'
import { isTextFile, linesOf } from '../../data/files/text-file.ts'
import { passagesOf } from '../../nn/pretrained/passages.ts'
import { stepsOf } from '../../nn/shorten.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { answerer } from '../../nn/inference/answerer.ts'
import { scoreAnswers } from '../../nn/inference/generation/score-answers.ts'
import { type ScoreOptions, scoreTokens } from '../../nn/inference/generation/score-tokens.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { exampleRows, runningRows } from '../../nn/pretrained/chat/example-rows.ts'
import { examplesOf } from '../../nn/pretrained/chat/find-examples.ts'
import { type ExampleReading, readExamples } from './read-examples.ts'
import { textBlocks } from './text-blocks.ts'

export interface TextScores {
  readonly rows: number
  /** The column of the answers. Without it, all tokens count. */
  readonly target: string | undefined
  readonly tokens: number
  readonly perplexity: number
  readonly bleu?: number
  readonly exactMatch?: number
}

/** Runs one pass over the rows, with the options that the caller chooses for it. */
export type ScoringPass = <Result>(title: string, work: (options: ScoreOptions) => Promise<Result>) => Promise<Result>

/**
 * Scores a model that writes text on the rows of a file. A model with an encoder always generates its answers, too.
 * @throws {DataError} if the file has no texts
 */
export async function scoreTexts(
  trained: TrainedModel,
  path: string,
  reading: Omit<ExampleReading, 'isRequired'> & { readonly generate?: boolean; readonly tokens?: number; readonly notes: RowNotes },
  pass: ScoringPass,
): Promise<TextScores> {
  const [{ model }, text, file] = [trained, trained.table.text!, basename(path)]
  const generates = reading.generate === true || text.source !== undefined
  if (!generates && reading.tokens !== undefined)
    throw new ConfigError('evaluate: --tokens limits only generated answers (add --generate, or leave it out)')
  const found = await readExamples(path, text, { ...reading, isRequired: generates || reading.target !== undefined })
  if (!found && text.answerColumn !== undefined && reading.text === undefined)
    throw new ConfigError(
      `evaluate: ${file} has no answers — expected the columns ${text.column} and ${text.answerColumn} (name others with --text and --target)`,
    )
  const examples = found && examplesOf(found.rows, found.columns)
  const rows = examples ? exampleRows(model, text, examples, file) : []
  const mostRows = reading.rows ?? Infinity
  if (!examples && text.isRunning && isTextFile(path)) {
    const lines = await Array.fromAsync(linesOf(path, 'evaluate', {}, reading.encoding), (line) => `${line}\n`)
    for (const row of runningRows(model, text, passagesOf(lines.slice(0, mostRows), text, stepsOf(model)))) rows.push(row)
  } else if (!examples)
    for await (const { block } of textBlocks(path, { ...reading, trainedOn: text.column, blockRows: 4096 }, {})) {
      rows.push(...runningRows(model, text, block.values.filter(Boolean).slice(0, mostRows - rows.length)))
      if (rows.length >= mostRows) break
    }
  const { loss, tokens } = await pass('perplexity', (options) => scoreTokens(trained, rows, options))
  if (tokens === 0) throw new DataError(`evaluate: ${file} has no texts — expected at least one`)
  const scores = {
    rows: rows.length,
    target: found?.columns.answerColumn ?? found?.columns.column,
    tokens,
    perplexity: Math.exp(loss / tokens),
  }
  if (!generates) return scores
  const limit = present({ tokens: reading.tokens })
  const { bleu, exactMatch } = await pass('answers', (options) =>
    scoreAnswers(trained[answerer](), examples!, { ...options, ...limit }, reading.notes),
  )
  return { ...scores, bleu, exactMatch }
}
