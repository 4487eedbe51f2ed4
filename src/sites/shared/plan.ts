/** A plan names the jobs of a study, so that an owner can approve them all at once. */
import * as v from 'valibot'
import { name } from '../link/identity.ts'
import { label, list, most } from './fields.ts'
import { selection } from './selection.ts'

/** The kinds of model, in the words for an owner. All but the last are families of systems. */
export const modelKinds = {
  linear: 'a linear model',
  boosting: 'boosted trees',
  clustering: 'k-means',
  bayes: 'naive Bayes',
  decomposition: 'principal components',
  network: 'a network',
} as const
export type ModelKind = keyof typeof modelKinds

export const plan = {
  table: name,
  target: v.optional(label),
  models: list(v.picklist(Object.keys(modelKinds) as ModelKind[]), 10),
  heldOut: selection.heldOut,
  epsilon: selection.epsilon,
  /** The last day, in UTC. */
  until: v.pipe(v.string(), v.isoDate()),
}

export const proposeRequest = v.strictObject({ task: v.literal('propose'), ...plan, ignore: list(label, most.columns) })

/** `id` is the one that the owner types. */
export const planAnswer = v.strictObject({
  state: v.picklist(['approved', 'waiting', 'refused']),
  id: v.optional(v.pipe(v.string(), v.regex(/^[\da-f]{6}$/))),
})
export type PlanAnswer = v.InferOutput<typeof planAnswer>
