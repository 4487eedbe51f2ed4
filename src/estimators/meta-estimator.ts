import { throwIfAborted } from '../base/abort.ts'
import { CheckpointError, ConfigError } from '../base/errors.ts'
import { type Kind, required } from '../base/option-checks.ts'
import { encodeSafetensors } from '../base/files/safetensors.ts'
import { warningScope } from '../base/warn.ts'
import { afterRows, Estimator, type FitOptions, type Plan } from './estimator.ts'
import { decodeEstimator, type Form } from './form.ts'
import { type Labelled, type Rows, type Target, toDataset } from './matrix.ts'
import { fromPlain, isModel, type ModelNotes, packModel, toPlain, unpackModel } from './registry.ts'
import type { Pipeline } from './pipeline.ts'
import { answerer } from '../nn/inference/answerer.ts'
import { seenOf } from './seen.ts'
import type { AnyEstimator } from './table.ts'
import { shareOutPasses } from '../run/prepare/use-workers.ts'
import { withOnly } from '../data/preprocessing/private-values.ts'

/** A model inside another one: an estimator or a pipeline. */
export type Member = AnyEstimator | Pipeline

/** The check of an option that is a {@link Member}. */
export const optionalMember: Kind = {
  expected: 'an estimator or a Pipeline',
  fits: (value) => isModel(value) && 'predict' in (value as object),
}

/** The same check, for an option that must be given. */
export const memberKind: Kind = required(optionalMember)

/** The fitted state of a {@link MetaEstimator}. */
export interface Parts<Facts> {
  readonly members: readonly Member[]
  /** Everything else that was learned, as plain data. Typed arrays are loaded as lists. */
  readonly facts: Facts
}

/**
 * The base class of estimators that fit other models instead of running a system. It saves and loads the fitted members, and the models
 * among the options. A subclass overrides `lower` to support ONNX, and is registered in `table.ts` or with `registerModels`.
 */
export abstract class MetaEstimator<Options extends object, Facts> extends Estimator<Options, Parts<Facts>> {
  protected readonly form: Form<Parts<Facts>> = partsForm(this.constructor.name)

  /** Fits the members. The target of `labelled.data` contains class numbers, whatever labels the caller gave. */
  protected abstract fitParts(labelled: Labelled, how: FitOptions): Promise<Parts<Facts>>

  override fit(x: Rows, how?: FitOptions): Promise<this>
  override fit(x: Rows, y: Target | undefined, how?: FitOptions): Promise<this>
  override async fit(x: Rows, second?: Target | FitOptions, third?: FitOptions): Promise<this> {
    using _warnings = warningScope()
    const { y, how } = afterRows(second, third)
    using _passes = shareOutPasses(x, how)
    const labelled = toDataset(this.constructor.name, x, y, this.task)
    throwIfAborted(how.signal)
    const parts = await this.fitParts(labelled, how)
    const seen = seenOf(labelled, this.task)
    // A saved model must not reveal the ids and rare categories that its members have left out.
    const lists = parts.members.flatMap((member) => {
      const { inputs } = member[answerer]()
      return inputs.kind === 'columns' ? [new Map(inputs.like.columns.map(({ name, words }) => [name, words]))] : []
    })
    const columns = seen.columns?.map((column) => {
      const known = lists.map((list) => list.get(column.name)).filter((words) => words !== undefined)
      return column.words && known.length > 0 ? { ...column, words: withOnly(column.words, new Set([...new Set(known)].flat())) } : column
    })
    return this.keep(parts, { ...seen, ...(columns && { columns }) })
  }

  protected plan(): Plan {
    throw new ConfigError(`${this.constructor.name}: starts no run of its own — its members do`)
  }
}

function partsForm<Facts>(id: string): Form<Parts<Facts>> {
  return {
    id,
    from() {
      throw new CheckpointError(`${id}: no system learns this model — call fit`)
    },
    encode({ members, facts }, notes) {
      const tensors = {}
      const parts = JSON.stringify({ members: members.map((member, at) => packModel(member, at, tensors)), facts: toPlain(facts) })
      return encodeSafetensors(tensors, { ...notes, parts, form: id })
    },
    decode(bytes, path) {
      const { tensors, metadata } = decodeEstimator(bytes, path)
      if (metadata['form'] !== id)
        throw new CheckpointError(`load: ${path} contains ${metadata['form'] ?? 'no model of an estimator'} — expected ${id}`, { path })
      const saved = JSON.parse(metadata['parts']) as { readonly members: readonly ModelNotes[]; readonly facts: unknown }
      const members = saved.members.map((notes, at) => unpackModel(notes, at, tensors, path) as Member)
      return { model: { members, facts: fromPlain(saved.facts) as Facts }, notes: metadata }
    },
  }
}
