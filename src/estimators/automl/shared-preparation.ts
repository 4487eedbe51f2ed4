import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { automaticPreparation, type Embedded, type ModelInput } from '../../data/preprocessing/automatic.ts'
import { type ColumnTransformer, transformerFrom } from '../../data/preprocessing/column-transformer.ts'
import type { TransformerJSON } from '../../data/preprocessing/transformer.ts'
import type { CrossFits } from '../../data/preprocessing/learn-steps.ts'
import { MemberColumns } from './member-columns.ts'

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
  const { first, used } = joined(preparations)
  const ofKinds = prepared.map((rows, at) => ({ rows, selector: new MemberColumns({ parts: used[at] }).after(first.fitted) }))
  return { first, members: inputs.map((input) => ofKinds[kinds.indexOf(input)]) }
}

/** One transformer with the parts of all, and the numbers of those that each uses. Equal parts are kept once, if they then stay in their order. */
function joined(preparations: readonly ColumnTransformer[]): { readonly first: ColumnTransformer; readonly used: number[][] } {
  const saved = preparations.map((preparation) => preparation.toJSON())
  const kept: { key: string; part: TransformerJSON['parts'][number]; users: number[] }[] = []
  for (const [kind, { parts }] of saved.entries()) {
    let next = 0
    for (const part of parts) {
      const key = JSON.stringify(part)
      const same = kept.findIndex((other, place) => place >= next && other.key === key)
      const name = kept.some((other) => other.part.name === part.name) ? `${part.name}.${kind}` : part.name
      if (same < 0) kept.splice(next, 0, { key, part: { ...part, name }, users: [] })
      else next = same
      kept[next++].users.push(kind)
    }
  }
  const used = saved.map((_, kind) => kept.flatMap(({ users }, at) => (users.includes(kind) ? [at] : [])))
  // A transformer stores the categories of a column only if its own steps need them.
  const columns = saved[0].columns.map((column, at) => saved.find((other) => other.columns[at].words?.length)?.columns[at] ?? column)
  return { first: transformerFrom({ ...saved[0], columns, parts: kept.map(({ part }) => part) }), used }
}
