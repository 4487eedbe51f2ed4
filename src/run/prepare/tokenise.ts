/** Prepares a training run on texts: the rows become tokens, and the model is shortened to the longest text. */
import type { Dataset, RowOrder } from '../../data/dataset.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { takeOf } from '../../data/rows/take.ts'
import { roundedLength } from '../../data/text-length.ts'
import { ConfigError } from '../../base/errors.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { TextJSON } from '../../nn/onnx/metadata.ts'
import { canShorten, predictsTokens, shorten, stepsOf } from '../../nn/shorten.ts'
import { paddedRows, textsOf, tokensOf } from '../../nn/pretrained/text-rows.ts'
import { upTo } from '../../base/up-to.ts'
import type { PreparedSpec } from './preprocess.ts'

/** Rows are sorted by length within blocks of this size. Larger blocks need less padding, and smaller ones mix the rows better. */
const block = 2048

/** The order in which training visits rows of tokens. */
export const textOrder = ({ padding }: TextJSON): RowOrder => ({ kind: 'bucketed', block, padding })

/** The datasets of a run. */
type Sets = Pick<PreparedSpec, 'data' | 'validation'>

/** A dataset and the tokens of its rows. */
interface Tokenised {
  readonly rows: Pick<Dataset, 'name' | 'target' | 'targetName' | 'classes'>
  readonly tokens: readonly (readonly number[])[]
}

/**
 * For a language model, the target of each token is the next one, and any target of the rows is ignored.
 * @returns the model and the datasets for the workers, and `text` with the column that was read
 */
export function tokenise(given: TrainedModel, text: TextJSON, { data, validation }: Sets): Sets & { model: TrainedModel; text: TextJSON } {
  const isLanguageModel = predictsTokens(given.model)
  if (!isLanguageModel && data.target === undefined)
    throw new ConfigError(`train: ${data.name} has no target — expected a label or a value for every text (name its column with target)`)
  const most = stepsOf(given.model)
  const { column, texts } = textsOf(data, text.column)
  // A language model reads one more token, which is the target of the last one.
  const read = (rows: Dataset, own = textsOf(rows, column).texts): Tokenised => ({
    rows,
    tokens: tokensOf(own, text, most + Number(isLanguageModel)),
  })
  const sets = [read(data, texts), data.test && read(data.test), validation && read(validation)] as const
  const longest = sets.flatMap((set) => set?.tokens ?? []).reduce((length, tokens) => Math.max(length, tokens.length), 0)
  const steps = canShorten(given.model) ? Math.min(most, roundedLength(longest)) : most

  const datasetOf = ({ rows, tokens }: Tokenised, test?: Dataset): Dataset => {
    const tensor = (lists: Tokenised['tokens'], filler: number) =>
      ({
        dtype: 'int32',
        shape: [lists.length, steps],
        values: paddedRows(
          lists.map((list) => list.slice(0, steps)),
          steps,
          filler,
        ),
      }) as const
    const { name, target, targetName, classes } = rows
    // The padding of a language model is its token for the end of a text.
    const next = (list: readonly number[]): readonly number[] => (list.length === 0 ? list : [...list.slice(1), text.padding])
    const targets = isLanguageModel ? { target: tensor(tokens.map(next), -1) } : { target, targetName, classes }
    return makeDataset({
      name,
      features: tensor(tokens, text.padding),
      ...targets,
      normalize: { scale: 1, shift: 0 },
      order: textOrder(text),
      test,
    })
  }
  const [test, held] = [sets[1], sets[2]].map((set) => set && datasetOf(byLength(set)))
  return {
    model: new TrainedModel(shorten(given.model, steps), given.values),
    data: datasetOf(sets[0], test),
    ...(held && { validation: held }),
    text: { ...text, ...(column !== undefined && { column }) },
  }
}

/** Scored rows are read in their order. Sorting them only in small blocks gives every worker both short and long ones. */
function byLength({ rows, tokens }: Tokenised): Tokenised {
  const blockOf = (row: number): number => Math.floor(row / 256)
  const order = upTo(tokens.length).sort((a, b) => blockOf(a) - blockOf(b) || tokens[a]!.length - tokens[b]!.length)
  const { name, target, classes } = rows
  return {
    rows: { name, ...(classes && { classes }), ...(target && { target: takeOf(target, order) }) },
    tokens: order.map((row) => tokens[row]!),
  }
}
