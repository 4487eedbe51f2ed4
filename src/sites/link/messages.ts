/**
 * All messages between a site and the coordinator. An *attempt* is one try to carry out a request.
 *
 *     coordinator   start ───▶        keys ───▶        keys ───▶       total ───▶  …
 *     each site           ◀─── keys        ◀─── keys        ◀─── term              ◀─── done
 */
import * as v from 'valibot'
import { count, label, list, most, numbers, tensors, text } from '../shared/fields.ts'
import { overview } from '../shared/overview.ts'
import { request } from '../shared/request.ts'
import { description } from '../shared/selection.ts'
import { planAnswer } from '../shared/plan.ts'
import { ownScores } from '../shared/score-request.ts'
import { member, mostSites, name, token } from './identity.ts'

const attempt = v.pipe(v.string(), v.regex(/^[\da-f]{16}$/))
const message = <const Type extends string, Entries extends v.ObjectEntries>(type: Type, entries: Entries) =>
  v.strictObject({ type: v.literal(type), ...entries })
const line = text(1000)
const seconds = v.pipe(v.number(), v.minValue(0), v.finite())

/** One message of a handshake for each site, by rank. It is empty for the sites that need none. */
const keys = message('keys', { attempt, messages: list(v.pipe(v.instance(Uint8Array), v.maxLength(128)), mostSites) })

/** The types of the terms of a sum. */
const summedTypes = ['int32', 'float32', 'float64'] as const

const usage = v.strictObject({
  ...{ steps: count, interrupted: v.boolean(), trainSeconds: seconds, computeSeconds: seconds, exchangeSeconds: seconds },
  ...{ otherSeconds: seconds, cpuSeconds: seconds, peakRssBytes: seconds },
})

const progress = v.strictObject({
  type: v.picklist(['step', 'evaluation']),
  ...{ step: count, epoch: seconds, samples: seconds, time: seconds },
  /** A loss or a score over the rows of all sites. */
  value: v.union([v.number(), v.nan()]),
})

export const fromSite = v.variant('type', [
  // Later versions must keep this message, so that a site of any version can report that version.
  v.object({
    type: v.literal('hello'),
    name,
    version: text(40),
    time: v.number(),
    join: v.optional(v.object({ secret: token, login: token })),
  }),
  keys,
  message('term', { attempt, dtype: v.picklist(summedTypes), words: v.instance(Uint32Array) }),
  message('progress', { attempt, progress }),
  message('saved', { attempt, step: count }),
  message('waiting', { attempt, reason: line }),
  /** With `checkpoint`, the site can only start from the first step. */
  message('refused', { attempt: v.optional(attempt), code: v.picklist(['rules', 'failure', 'diverged', 'checkpoint']), reason: line }),
  message('done', {
    attempt,
    description: v.optional(description),
    /** Only with the rule `share`. */
    ownScores: v.optional(ownScores),
    /** Only with the rule `share`: the columns in which the site differs from the others. */
    oddColumns: v.optional(list(label, most.columns + 1)),
    overview: v.optional(overview),
    planAnswer: v.optional(planAnswer),
    usage: v.optional(usage),
    state: v.optional(tensors),
    /** The epsilon and the noise of this run. */
    privacy: v.optional(
      v.strictObject({ epsilon: seconds, delta: seconds, noise: seconds, unit: v.optional(v.picklist(['row', 'person'])) }),
    ),
  }),
])

export const fromCoordinator = v.variant('type', [
  v.object({ type: v.literal('welcome'), members: list(member, mostSites) }),
  v.object({ type: v.literal('refused'), reason: line }),
  /** `run` names the checkpoints of a training, and `step` the one to begin with. */
  message('start', {
    attempt,
    members: list(member, mostSites),
    request,
    run: v.optional(token),
    runName: v.optional(text(200)),
    step: count,
  }),
  keys,
  message('total', { attempt, values: numbers }),
  /** All sites have saved this step, so older checkpoints are no longer needed. */
  message('commit', { attempt, step: count }),
  /** Asks the workers to save and stop. */
  message('stop', { attempt }),
  message('end', { attempt, isFinished: v.boolean(), isRefused: v.optional(v.boolean()) }),
])

export type FromSite = v.InferOutput<typeof fromSite>
export type FromCoordinator = v.InferOutput<typeof fromCoordinator>
export type OfType<Message, Type> = Extract<Message, { readonly type: Type }>
export type Done = OfType<FromSite, 'done'>
