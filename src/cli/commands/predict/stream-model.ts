import type { Dataset } from '../../../data/dataset.ts'
import { ConfigError } from '../../../base/errors.ts'
import type { Prediction } from '../../../nn/inference/prediction.ts'
import type { StreamModel } from '../../../run/stream/stream-model.ts'
import type { Asked, Predicting } from './answering.ts'
import { type Answer, classNumber } from './answers.ts'
import { selectColumns } from './select-columns.ts'

/** Opens the model that `tutti stream` saved. */
export function openStreamModel(model: StreamModel, { top, probabilityOf }: Asked): Predicting {
  if (top > 1) throw new ConfigError(`predict: the model of a stream gives only its best class — expected --top 1, got ${top}`)
  const { features: columns, isNamed, task, maxCategories } = model.table
  const classes = model.table.target?.words ?? []
  const wanted = probabilityOf !== undefined && classes.length === 2 ? classes[classNumber(probabilityOf, classes)] : undefined
  const answerOf = ({ prediction, probability }: Prediction): Answer =>
    task === 'classification'
      ? {
          classes: [{ class: prediction ?? '', ...(probability !== undefined && { probability }) }],
          ...(wanted && probability && { probabilityOf: prediction === wanted ? probability : 1 - probability }),
        }
      : { values: [(prediction as number | null) ?? Number.NaN] }
  return {
    name: model.system.id,
    table: { preparation: selectColumns(columns, isNamed) },
    partlyListed: columns.flatMap(({ words }, at) => (words?.length === maxCategories - 1 ? [at] : [])),
    input: { name: 'x', width: columns.length, dtype: 'float64' },
    answer: async (rows) => (await model.predictRows(rows as Dataset)).map(answerOf),
    [Symbol.asyncDispose]: () => model.close(),
  }
}
