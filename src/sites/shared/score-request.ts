import * as v from 'valibot'
import { finite, text } from './fields.ts'
import { prepared } from './selection.ts'
import { network } from './training.ts'

export const scoreRequest = v.strictObject({
  task: v.literal('score'),
  ...prepared,
  model: v.union([v.strictObject({ estimator: text(60), bytes: v.instance(Uint8Array) }), network]),
  /** The position of the most frequent class in the training rows, or their mean. */
  usual: finite,
  ranksColumns: v.boolean(),
  /** Asks for the scores of the sites that have the rule `share`. */
  listsSites: v.boolean(),
  /** The model has not seen the scored rows, so each site compares it with a model of its training rows alone. */
  fitsAlone: v.boolean(),
})

/** The scores on the held-out rows of one site: of the group's model, and of a model of that site's rows alone. */
export const ownScores = v.strictObject({ together: finite, alone: v.optional(finite) })
export type OwnScores = v.InferOutput<typeof ownScores>
