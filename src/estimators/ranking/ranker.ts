import { readSaved } from '../../base/files/read-saved.ts'
import { buildFromSafetensors, decodeSafetensors, encodeSafetensors } from '../../base/files/safetensors.ts'
import { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { ranksWithin } from '../../data/rows/queries.ts'
import { answerer } from '../../nn/inference/answerer.ts'
import { giveNotes, listOfRows } from '../../nn/inference/predict-rows.ts'
import type { Prediction, PredictOptions, RowsToPredict } from '../../nn/inference/prediction.ts'
import { Pipeline } from '../pipeline.ts'
import type { AnyEstimator } from '../table.ts'
import { oneQueryNote, queriesOfRows } from './query-column.ts'
import type { Direction } from './score-ranking.ts'

/** A regressor whose predictions order the rows of each query. Its file is that of a pipeline, with the note `within`. */
export class Ranker extends Pipeline {
  /** The column with the query of each row. It is no feature. */
  readonly within: string
  /** Whether a higher or a lower target is better. A higher score is always better. */
  readonly better: Direction

  constructor(steps: Pipeline['steps'], within: string, better: Direction = 'higher') {
    super(steps)
    this.within = within
    this.better = better
  }

  /** @internal */
  static of(regressor: Pipeline, within: string, better: Direction): Ranker {
    return Pipeline.ofFitted(regressor.steps_ as [AnyEstimator], new Ranker(regressor.steps, within, better)) as Ranker
  }

  /** @internal */
  static read(path: string): Ranker {
    const bytes = readSaved(path)
    return buildFromSafetensors(bytes, path, ({ within, better }) =>
      Ranker.of(Pipeline.from(bytes, path)!, within, better === 'lower' ? better : 'higher'),
    )
  }

  /** Predicts the score of each row, and its rank in its query, from 1. Rows without the column {@link within} form one query. */
  override async predictRows(rows: RowsToPredict, options: PredictOptions = {}): Promise<(Prediction & { readonly rank: number })[]> {
    const predictions = await super.predictRows(rows, options)
    const notes = new RowNotes()
    const ranked = this.withRanks(listOfRows(rows), predictions, ({ prediction }) => prediction as number, notes)
    await giveNotes(notes, this[answerer](), options.onNote)
    return ranked
  }

  /** @internal */
  withRanks<Each>(
    rows: unknown,
    predictions: readonly Each[],
    scoreOf: (prediction: Each) => number,
    notes: RowNotes,
  ): (Each & { rank: number })[] {
    const queries = queriesOfRows(rows, this.within)
    if (!queries && predictions.length > 0) notes.say(oneQueryNote(this.within))
    const ranks = ranksWithin(queries ?? new Int32Array(predictions.length), predictions.map(scoreOf))
    return predictions.map((prediction, row) => ({ ...prediction, rank: ranks[row] }))
  }

  override toBytes(): Uint8Array {
    const { tensors, metadata } = decodeSafetensors(super.toBytes(), 'Ranker')
    return encodeSafetensors(tensors, { ...metadata, within: this.within, better: this.better })
  }
}
