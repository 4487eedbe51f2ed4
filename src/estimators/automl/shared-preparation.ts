import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { automaticPreparation, type Embedded, type ModelInput } from '../../data/preprocessing/automatic.ts'
import { type ColumnTransformer, transformerFrom } from '../../data/preprocessing/column-transformer.ts'
import { outputNames } from '../../data/preprocessing/fitted.ts'
import type { TransformerJSON } from '../../data/preprocessing/transformer.ts'
import type { CrossFits } from '../../data/preprocessing/learn.ts'
import { type ColumnRanges, MemberColumns } from './member-columns.ts'

/** The fitted first step of a model, and the training rows of each member. `selector` picks its columns from the output of `first`. */
export interface SharedPreparation {
  readonly first: ColumnTransformer | undefined
  readonly members: readonly { readonly rows: Dataset; readonly selector?: MemberColumns }[]
}

/** Fits the automatic preprocessing once for each kind of input, and joins the results into one step. */
export function sharedPreparation(raw: Dataset, inputs: readonly ModelInput[], embedded: Embedded | undefined): SharedPreparation {
  const kinds = [...new Set(inputs)].sort()
  const preparations = kinds.map((input) => automaticPreparation(raw, input, embedded))
  const known: CrossFits = new Map()
  const prepared = preparations.map((preparation, at) => {
    const rows = preparation.fitSharing(raw, known)
    // Each member would save the names of all words again.
    return inputs.length > 1 && kinds[at].startsWith('sparse') ? changeDataset(rows, { featureNames: undefined }) : rows
  })
  if (kinds.length === 1) return { first: preparations[0], members: inputs.map(() => ({ rows: prepared[0] })) }
  const { first, ranges } = joined(preparations)
  const { dtype } = first.fitted
  const seen = { width: first.getFeatureNamesOut().length, classes: [], ...(dtype === 'float64' && { dtype }) }
  const ofKinds = prepared.map((rows, at) => ({ rows, selector: MemberColumns.ofFitted(ranges[at], seen) }))
  return { first, members: inputs.map((input) => ofKinds[kinds.indexOf(input)]) }
}

/** One transformer with the parts of all, and the outputs of each. Equal parts are kept once, if the outputs then stay in their order. */
function joined(preparations: readonly ColumnTransformer[]): { readonly first: ColumnTransformer; readonly ranges: ColumnRanges[] } {
  const saved = preparations.map((preparation) => preparation.toJSON())
  const kept: { key: string; part: TransformerJSON['parts'][number]; width: number; users: number[] }[] = []
  for (const [kind, { fitted }] of preparations.entries()) {
    let next = 0
    for (const [at, part] of saved[kind].parts.entries()) {
      const key = JSON.stringify(part)
      const same = kept.findIndex((other, place) => place >= next && other.key === key)
      const width = outputNames({ ...fitted, parts: [fitted.parts[at]] }).length
      if (same < 0) kept.splice(next, 0, { key, part: { ...part, name: `${part.name}.${kind}` }, width, users: [] })
      else next = same
      kept[next++].users.push(kind)
    }
  }
  const ranges = preparations.map((): [number, number][] => [])
  let start = 0
  for (const { width, users } of kept) {
    for (const kind of users) ranges[kind].push([start, width])
    start += width
  }
  // A transformer stores the categories of a column only if its own steps need them.
  const columns = saved[0].columns.map((column, at) => saved.find((other) => other.columns[at].words?.length)?.columns[at] ?? column)
  return { first: transformerFrom({ ...saved[0], columns, parts: kept.map(({ part }) => part) }), ranges }
}
