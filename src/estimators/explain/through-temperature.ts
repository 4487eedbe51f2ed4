import type { Transformer } from '../../data/preprocessing/transformer.ts'
import { CalibratedClassifierCV } from '../ensemble/calibrated-classifier.ts'
import { Pipeline } from '../pipeline.ts'
import type { AnyEstimator } from '../table.ts'
import type { Setting, Split, Suited } from './explainer.ts'
import { estimatorOf } from './model-outputs.ts'

const stepsOf = (model: object): readonly object[] => (model instanceof Pipeline ? model.steps_ : [model])

/** Applies an exact method to a classifier that is calibrated with a temperature, as in a search. That only scales its scores. */
export function throughTemperature(method: (setting: Setting) => Suited | undefined, setting: Setting): Suited | undefined {
  const last: object = estimatorOf(setting.model)
  if (!(last instanceof CalibratedClassifierCV)) return method(setting)
  const { members, facts } = last['model']
  const [temperature] = facts.calibrations
  if (members.length > 1 || typeof temperature !== 'number' || facts.method !== 'decisionFunction') return undefined
  const steps = [...stepsOf(setting.model).slice(0, -1), ...stepsOf(members[0])] as [...Transformer[], AnyEstimator]
  const suited = method({ ...setting, model: Pipeline.ofFitted(steps) })
  if (suited?.unit !== 'score' && suited?.unit !== 'log-odds') return undefined
  // Two classes get the logits −s and s, whose difference is 2s.
  const factor = (last.classes_.length === 2 ? 2 : 1) / temperature
  const scaled = ({ prediction, base, contributions }: Split): Split => ({
    prediction: factor * prediction,
    base: factor * base,
    contributions: contributions.map((part) => factor * part),
  })
  return {
    ...suited,
    async open() {
      const explainer = await suited.open()
      return { explain: async (rows, classes) => (await explainer.explain(rows, classes)).map(scaled) }
    },
  }
}
