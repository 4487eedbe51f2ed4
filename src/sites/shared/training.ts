/** The part of a request that describes a training. */
import * as v from 'valibot'
import { token } from '../link/identity.ts'
import { count, finite, label, list, most, numbers, plain, positive, steps, text } from './fields.ts'

/** `modelFromJSON` checks the graph. */
const graph = v.looseObject({ name: label })
/** An optimiser or a schedule. */
const rule = v.looseObject({ kind: text(40) })

export const network = v.strictObject({
  model: graph,
  /** The values of all parameters, except those that a pretrained model supplies. Without them, they are drawn from the seed. */
  values: v.optional(v.record(label, v.instance(Float32Array))),
  /** A model that each site has. `hash` covers its tokenizer and its frozen parameters, and `name` is only for messages. */
  pretrained: v.optional(
    v.strictObject({
      name: label,
      hash: token,
      /** Set if a language model does not use a chat template of its own. */
      template: v.optional(v.picklist(['plain', 'none'])),
    }),
  ),
})
export type Network = v.InferOutput<typeof network>

const learning = { loss: text(40), metric: text(40), optimizer: rule, schedule: rule }

export const training = v.strictObject({
  system: text(40),
  systemOptions: v.record(text(40), plain),
  seed: v.pipe(v.number(), v.safeInteger()),
  checkpointEverySeconds: v.pipe(finite, v.minValue(0)),
  job: v.variant('kind', [
    v.strictObject({
      kind: v.literal('fit'),
      maxSteps: steps,
      /** The weight of a row of each class, and the sum of the weights of all sites. */
      weights: v.optional(v.strictObject({ ofClasses: list(finite, most.classes), total: positive })),
      input: v.strictObject({
        categorical: v.optional(list(count, most.features)),
        monotonic: v.optional(list(finite, most.features)),
        prior: v.optional(v.union([list(finite, most.classes), numbers])),
        classWeights: v.optional(v.union([list(finite, most.classes), numbers])),
        initialCenters: v.optional(numbers),
        learning: v.optional(
          v.strictObject({ ...learning, model: graph, batchSize: count, partition: v.strictObject({ kind: v.literal('shared') }) }),
        ),
      }),
    }),
    v.strictObject({
      kind: v.literal('train'),
      network,
      until: v.strictObject({ steps: v.optional(steps), epochs: v.optional(v.pipe(positive, v.maxValue(most.steps))) }),
      ...v.partial(v.object({ ...learning, globalBatchSize: count, gradClipNorm: positive, gradClipValue: positive })).entries,
      optimizer: rule,
    }),
  ]),
})
export type Training = v.InferOutput<typeof training>
