import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { automaticPreparation, type Embedded, type ModelInput } from '../../data/preprocessing/automatic.ts'
import { ColumnTransformer, transformerFrom } from '../../data/preprocessing/column-transformer.ts'
import { outputNames } from '../../data/preprocessing/fitted.ts'
import type { TransformerJSON } from '../../data/preprocessing/transformer.ts'
import { take } from '../../data/rows/take.ts'

/** The fitted first step of a model, and the training rows of each member. `selector` picks its columns from the output of `first`. */
export interface SharedPreparation {
  readonly first: ColumnTransformer | undefined
  readonly members: readonly { readonly rows: Dataset; readonly selector?: ColumnTransformer }[]
}

/** Fits the automatic preprocessing once for each kind of input, and joins the results into one step. */
export function sharedPreparation(raw: Dataset, inputs: readonly ModelInput[], embedded: Embedded | undefined): SharedPreparation {
  // Repeated names get a suffix. The options of boosting may name columns, so its input comes first.
  const kinds = [...new Set([...inputs.filter((input) => input === 'codes and gaps'), ...inputs])]
  const preparations = kinds.map((input) => automaticPreparation(raw, input, embedded))
  const prepared = preparations.map((preparation) => preparation.fitTransform(raw))
  if (kinds.length === 1) return { first: preparations[0], members: inputs.map(() => ({ rows: prepared[0] })) }
  const { first, positions } = joined(preparations)
  const example = first.transform(take(raw, 1))
  const ofKinds = prepared.map((rows, at) => {
    const selector = new ColumnTransformer([[kinds[at], 'passthrough', positions[at]]]).fit(example)
    return { selector, rows: changeDataset(rows, { featureNames: selector.getFeatureNamesOut() }) }
  })
  return { first, members: inputs.map((input) => ofKinds[kinds.indexOf(input)]) }
}

/** One transformer with the parts of all, and the positions of the outputs of each. Equal parts are computed and saved only once. */
function joined(preparations: readonly ColumnTransformer[]): { readonly first: ColumnTransformer; readonly positions: number[][] } {
  const saved = preparations.map((preparation) => preparation.toJSON())
  const parts: TransformerJSON['parts'][number][] = []
  const outputs = new Map<string, number[]>()
  let width = 0
  const positions = preparations.map(({ fitted }, kind) =>
    saved[kind].parts.flatMap((part, at) => {
      const key = JSON.stringify(part)
      if (!outputs.has(key)) {
        const own = upTo(outputNames({ ...fitted, parts: [fitted.parts[at]] }).length).map((place) => width + place)
        outputs.set(key, own)
        width += own.length
        parts.push(kind === 0 ? part : { ...part, name: `${part.name}.${kind}` })
      }
      return outputs.get(key)!
    }),
  )
  // A transformer stores the categories of a column only if its own steps need them.
  const columns = saved[0].columns.map((column, at) => saved.find((other) => other.columns[at].words?.length)?.columns[at] ?? column)
  return { first: transformerFrom({ ...saved[0], columns, parts }), positions }
}
