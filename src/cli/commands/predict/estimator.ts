import { type Dataset, isDataset } from '../../../data/dataset.ts'
import { Transformer } from '../../../data/preprocessing/transformer.ts'
import { Ensemble } from '../../../estimators/ensemble/ensemble.ts'
import { estimatorAnswers } from '../../../estimators/estimator-answers.ts'
import type { Member } from '../../../estimators/meta-estimator.ts'
import { OnnxModel } from '../../../estimators/onnx-model.ts'
import { Pipeline } from '../../../estimators/pipeline.ts'
import type { Answering, Asked } from './answering.ts'
import { answersOf, requireTop } from './answers.ts'
import { selectColumns } from './select-columns.ts'

/** Opens a fitted estimator, a pipeline, or an ONNX file that is not a network. */
export function openEstimator(model: Member | OnnxModel, asked: Asked): Answering {
  if (model instanceof OnnxModel) return openConverted(model, asked)
  const [first] = model instanceof Pipeline ? model.steps_ : [model]
  const preparation = first instanceof Transformer ? first : first instanceof Ensemble ? first.rawColumns : undefined
  const last = model instanceof Pipeline ? model.estimator_ : model
  return {
    ...answering(model, last, asked),
    name: last.constructor.name,
    table: preparation ? { preparation } : {},
    input: {
      name: 'x',
      width: first!.nFeaturesIn_,
      dtype: first instanceof Transformer ? first.fitted.dtype : first!.exportsAs,
      acceptsMissing: 'takes' in last && last.takes === 'codes and gaps',
    },
  }
}

function openConverted(model: OnnxModel, asked: Asked): Answering {
  return {
    ...answering(model, model, asked),
    name: model.name,
    table: model.takesColumns ? { preparation: selectColumns(model.columns, true) } : {},
    knowsWords: false,
    input: { name: model.inputs[0]!.name, width: model.nFeaturesIn_, dtype: 'float64', acceptsMissing: model.acceptsMissing },
  }
}

function answering(model: Member | OnnxModel, last: object, asked: Asked): Omit<Answering, 'name' | 'table' | 'input'> {
  const { classes_: classes } = last as Partial<OnnxModel>
  requireTop(asked.top, classes)
  return {
    model,
    hasFractionalClass: classes?.some((name) => typeof name === 'number' && !Number.isSafeInteger(name)) === true,
    async answer(rows, count) {
      const x = (isDataset(rows) ? rows : { values: rows, rows: count }) as Dataset
      return answersOf(await estimatorAnswers(last, model instanceof Pipeline ? model.transform(x) : x, asked.values), asked)
    },
    [Symbol.asyncDispose]: () => model.close(),
  }
}
