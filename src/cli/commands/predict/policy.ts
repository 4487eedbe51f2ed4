import type { TrainedModel } from '../../../nn/inference/trained-model.ts'
import type { Predictions } from '../../../nn/predictor.ts'
import type { PolicyJSON } from '../../../nn/onnx/metadata.ts'
import { type Asked, refuseFlags } from './answering.ts'
import { type Answer, answersOf, requireTop } from './answers.ts'

/** Converts the output of a policy to its best actions, or to a continuous action within its bounds. It ignores the other columns. */
export function actionsOf({ model }: TrainedModel, { environment }: PolicyJSON, asked: Asked): (output: Predictions) => Answer[] {
  const { actions, bounds } = environment
  const classes = Array.from({ length: actions }, (_, action) => action)
  if (bounds) refuseFlags(asked, ['top'], model.name, 'discrete actions', 'continuous ones')
  else requireTop(asked.top, classes)
  return ({ shape: [rows = 0, columns = 0], values: all }) => {
    const values = Float32Array.from({ length: rows * actions }, (_, at) => {
      const i = at % actions
      const value = all[Math.floor(at / actions) * columns + i]!
      return bounds ? Math.min(bounds.high[i]!, Math.max(bounds.low[i]!, value)) : value
    })
    return answersOf({ rows, values, ...(!bounds && { classes, scores: 'scores' }) }, asked)
  }
}
