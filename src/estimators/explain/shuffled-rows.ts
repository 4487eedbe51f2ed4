/** Shuffles one column of some rows. A pipeline prepares the rows only once, because that takes longer than most predictions. */
import type { Dataset } from '../../data/dataset.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { Transformer } from '../../data/preprocessing/transformer.ts'
import { isSparse, sparseFeatures, sparseOf, widthOf } from '../../data/sparse.ts'
import { Pipeline } from '../pipeline.ts'
import { inputsOf, knownColumns } from './model-inputs.ts'

export interface ShuffledRows<Model> {
  /** The given model, or the last step of a pipeline if `rows` are prepared. */
  readonly model: Model | Pipeline
  readonly rows: Dataset
  /** The rows with the values of one column in another order. They are valid until the next call. */
  shuffled(column: number, order: ArrayLike<number>): Dataset
}

type Shuffle = (places: readonly number[], order: ArrayLike<number>) => Dataset['features']

export function shuffledRows<Model>(given: Model, raw: Dataset): ShuffledRows<Model> {
  const pipeline = given instanceof Pipeline && preparesColumnsApart(given, raw) ? given : undefined
  const inputs = pipeline && inputsOf(pipeline, raw)
  // The time between two dates depends on both.
  const origins = inputs?.numOrigins === widthOf(raw) ? inputs.origins : undefined
  const { model, rows } = origins
    ? { model: Pipeline.ofFitted([pipeline!.estimator_]), rows: pipeline!.transform(raw) }
    : { model: given, rows: raw }
  const placesOf = origins && Map.groupBy(origins.keys(), (place) => origins[place])
  const shuffle = origins && isSparse(rows.features) ? sparseShuffle(rows) : denseShuffle(rows)
  return {
    model,
    rows,
    shuffled(column, order) {
      const features = shuffle(placesOf ? (placesOf.get(column) ?? []) : [column], order)
      return changeDataset(rows, { features, source: undefined, test: undefined })
    },
  }
}

/** A user's subclass may do anything with the rows. */
function preparesColumnsApart(model: Pipeline, rows: Dataset): boolean {
  const before = model.steps_.slice(0, -1)
  const isBuiltIn = model.constructor === Pipeline && before.every((step) => step instanceof Transformer && step.takesBlocks)
  if (!isBuiltIn || before.length === 0 || lazyOf(rows.features)) return false
  const names = new Set(tableOf(rows).columns.map(({ name }) => name))
  return knownColumns(model)?.every(({ name }) => names.has(name)) ?? true
}

function denseShuffle(rows: Dataset): Shuffle {
  const { features } = rows
  const width = widthOf(rows)
  const original = features.values
  const values = original.slice()
  let changed: readonly number[] = []
  return (places, order) => {
    for (const place of changed) for (let at = place; at < values.length; at += width) values[at] = original[at]
    for (const place of places) for (let row = 0; row < rows.rows; row++) values[row * width + place] = original[order[row] * width + place]
    changed = places
    return { ...features, values } as Dataset['features']
  }
}

function sparseShuffle(rows: Dataset): Shuffle {
  const original = sparseOf(rows.features)!
  const width = widthOf(rows)
  return (places, order) => {
    const isMoved = new Uint8Array(width)
    for (const place of places) isMoved[place] = 1
    const made = { starts: original.starts.slice(), columns: original.columns.slice(), values: original.values.slice() }
    const { starts, columns, values } = original
    let into = 0
    for (let row = 0; row < rows.rows; row++) {
      // Merging the entries of both rows keeps the columns in ascending order.
      let own = starts[row]
      let other = starts[order[row]]
      const ownEnd = starts[row + 1]
      const otherEnd = starts[order[row] + 1]
      while (own < ownEnd || other < otherEnd) {
        const isOther = own === ownEnd || (other < otherEnd && columns[other] < columns[own])
        const from = isOther ? other++ : own++
        if (isMoved[columns[from]] !== Number(isOther)) continue
        made.columns[into] = columns[from]
        made.values[into++] = values[from]
      }
      made.starts[row + 1] = into
    }
    return sparseFeatures(made, width, rows.name)
  }
}
