/** `latest.json`, whose version holds for all files of a checkpoint. */
import { createHash } from 'node:crypto'
import { CheckpointError } from '../base/errors.ts'
import type { Format, Plain } from './format.ts'

export const checkpointFormat: Format = {
  kind: 'tutti-checkpoint',
  version: 2,
  Fault: CheckpointError,
  migrations: [{ upTo: 1, migrate: withLengthOfRun }],
}

/** 0.1.0 wrote neither the steps of a network's run, nor the workers for which its system had scaled the batch. */
function withLengthOfRun(manifest: Plain): Plain {
  const { state, step, worldSize } = manifest
  return state?.globalBatchSize ? { ...manifest, state: { steps: step, recipeWorkers: worldSize, ...state } } : manifest
}

/** A run of a system with roles. */
export interface RoleRun {
  readonly system: string
  /** Only the options that the system had when the checkpoint was written, in their order. */
  readonly options: Plain
  /** The options that name a message broker. */
  readonly brokers: readonly string[]
  /** The whole input, and the part of it that a checkpoint must match. */
  readonly inputs: readonly Plain[]
  readonly width: number
  readonly numClasses: number | undefined
}

/** The options that systems got after their first release, with their defaults. With that value, a fingerprint could leave them out. */
const laterOptions: Readonly<Record<string, readonly unknown[]>> = {
  actorRowMs: [0],
  backups: [false],
  buffer: [0],
  clip: [true],
  copies: [true],
  duelling: [false],
  features: [1],
  kernel: ['none'],
  learnerCallMs: [0],
  learnerRowMs: [0],
  learners: [1],
  learningRate: [1],
  loss: ['huber'],
  maxK: [10],
  parallel: ['classes', 'categories', 'rows'],
  replay: ['local'],
  sameSplits: [false],
  servers: [0],
  shareBody: [true, false],
  shareKernel: [false],
  stepSpread: [0],
  votes: [20],
}
const optionsOfKernel = ['C', 'gamma', 'coef0', 'degree', 'tolerance']

/** Version 1 had the options within its fingerprint, and each release left out other ones. So this tries all that may be missing. */
export function hasFirstFingerprint(fingerprint: string, { system, options, brokers, inputs, width, numClasses }: RoleRun): boolean {
  const mayLack = (name: string): boolean =>
    brokers.includes(name) ||
    laterOptions[name]?.includes(options[name]) ||
    (options['kernel'] === 'none' && optionsOfKernel.includes(name))
  const lacking: string[][] = [[]]
  for (const name of Object.keys(options).filter(mayLack)) lacking.unshift(...lacking.map((each) => [...each, name]))
  function hashOf(input: Plain, lacked: readonly string[]): string {
    const kept = Object.entries({ ...options, ...input }).filter(
      ([name]) => ![...lacked, 'evaluateEvery', 'agentEvaluation'].includes(name),
    )
    return createHash('sha256')
      .update(JSON.stringify([system, Object.fromEntries(kept), width, numClasses]))
      .digest('hex')
  }
  const all = [...inputs, ...inputs.filter(({ model }) => model?.name === 'dqn').map(withFirstInitialisers)]
  return lacking.some((lacked) => all.some((input) => hashOf(input, lacked) === fingerprint))
}

/** The fingerprint of a Q-network kept the initialisers of 0.3.0. */
function withFirstInitialisers(input: Plain): Plain {
  const initOf = ({ shape }: Plain) => (shape.length === 1 ? { kind: 'constant', value: 0 } : { kind: 'he-normal' })
  const parameters = input['model'].parameters.map((spec: Plain) => ({ ...spec, init: initOf(spec) }))
  return { ...input, model: { ...input['model'], parameters } }
}
