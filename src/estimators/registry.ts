/**
 * The classes that recipes and saved files may name, and the conversions that need them. `pipeline.ts` registers those of `table.ts`.
 * Estimators that contain other models import this file instead, because the table imports them.
 */
import { CheckpointError, ConfigError } from '../base/errors.ts'
import type { Recipe } from '../systems/shared/recipe.ts'
import { streamModelKind } from '../nn/inference/is-estimator.ts'
import { nearestName } from '../base/nearest-name.ts'
import { kinds, requireOptions, shown } from '../base/option-checks.ts'
import {
  buildFromSafetensors,
  decodeSafetensors,
  encodeSafetensors,
  type NamedTensor,
  type Safetensors,
} from '../base/files/safetensors.ts'
import { estimatorFormat } from '../stored/estimator.ts'
import { upgraded } from '../stored/format.ts'

interface ModelClass {
  new (...given: never[]): object
  /** Restores a saved model that has no `options`. */
  from?(bytes: Uint8Array, path: string): object | undefined
}

/** The members of estimators, transformers and pipelines that a recipe records. */
interface Described {
  readonly options?: object
  readonly steps?: readonly unknown[]
  readonly transformers?: readonly unknown[]
}

const classes = new Map<string, ModelClass>()

/** Lets recipes and saved files name these classes. */
export function registerModels(...more: readonly ModelClass[]): void {
  for (const each of more) classes.set(each.name, each)
}

/** Whether the value is an estimator, a transformer or a pipeline. */
export function isModel(value: unknown): boolean {
  return kinds.object.fits(value) && 'clone' in (value as object) && 'fit' in (value as object)
}

/**
 * Converts a value to data that survives JSON. Models become recipes, and typed arrays become lists.
 * @param isStrict - Reject a value that {@link fromPlain} could not restore
 */
export function toPlain(value: unknown, isStrict = false, where = 'the model'): unknown {
  if (typeof value === 'number' && !Number.isFinite(value)) return value > 0 ? '∞' : { number: String(value) }
  if (typeof value === 'function' && isStrict)
    throw new ConfigError(`recipe: ${where} cannot be written as data — expected numbers, texts or models, got ${shown(value)}`)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value) || ArrayBuffer.isView(value)) return Array.from(value as unknown[], (each) => toPlain(each, isStrict, where))
  if (isModel(value)) return modelAsPlain(value, isStrict)
  if (isStrict && ![Object.prototype, null].includes(Object.getPrototypeOf(value)))
    throw new ConfigError(`recipe: ${where} cannot be written as data — expected numbers, texts or models, got a ${value.constructor.name}`)
  const given = Object.entries(value).filter(([, each]) => each !== undefined)
  return Object.fromEntries(given.map(([name, each]) => [name, toPlain(each, isStrict, `${where}.${name}`)]))
}

function modelAsPlain(model: Described, isStrict: boolean): unknown {
  const kind = model.constructor.name
  if (isStrict && classes.get(kind) !== model.constructor)
    throw new ConfigError(`recipe: ${kind} cannot be written as data — expected a class of tutti, got your own class`)
  const plain = (value: unknown): unknown => toPlain(value, isStrict, kind)
  const { options, steps, transformers } = model
  if (!options) return { kind, steps: plain(steps) }
  return { kind, ...(transformers && { transformers: plain(transformers) }), options: plain(options) }
}

/** The inverse of {@link toPlain}. An object is a recipe if its `kind` starts with a capital letter. */
export function fromPlain(value: unknown): unknown {
  if (value === '∞') return Number.POSITIVE_INFINITY
  if (Array.isArray(value)) return value.map(fromPlain)
  if (!kinds.object.fits(value) || ArrayBuffer.isView(value) || isModel(value)) return value
  const { kind, number } = value as Readonly<Record<string, unknown>>
  if (number === 'NaN' || number === '-Infinity') return Number(number)
  if (typeof kind === 'string' && /^[A-Z]/.test(kind)) return build(value as Recipe)
  return Object.fromEntries(Object.entries(value as object).map(([name, each]) => [name, fromPlain(each)]))
}

/** Constructs the model of a recipe. @throws {ConfigError} for an unknown class or invalid options */
export function build(recipe: Recipe): object {
  const list = recipe?.kind === 'Pipeline' ? 'steps' : recipe?.kind === 'ColumnTransformer' ? 'transformers' : undefined
  requireOptions('recipe', recipe, { kind: kinds.text, ...(list !== 'steps' && { options: kinds.object }), ...(list && { [list]: true }) })
  const Found = classes.get(recipe.kind) as (new (...given: unknown[]) => object) | undefined
  if (!Found) {
    const nearest = nearestName(recipe.kind ?? '', [...classes.keys()])
    const fix = nearest === undefined ? '' : ` (did you mean ${nearest}?)`
    throw new ConfigError(`recipe: unknown kind ${shown(recipe.kind)} — expected the name of an estimator or a transformer${fix}`)
  }
  const options = fromPlain(recipe.options ?? {})
  return list ? new Found(fromPlain(recipe[list]), options) : new Found(options)
}

/** Restores a model from the result of its `toBytes`. @throws {CheckpointError} if the bytes contain no known model */
export function restore(bytes: Uint8Array, path: string): object {
  return buildFromSafetensors(bytes, path, (metadata) => restoreWith(metadata, bytes, path))
}

function restoreWith(metadata: ModelNotes, bytes: Uint8Array, path: string): object {
  if (metadata['estimator'] === streamModelKind)
    throw new CheckpointError(
      `load: ${path} contains the model of a stream — expected an estimator (use tutti predict or StreamModel.load)`,
      { path },
    )
  if (metadata['estimator'] === 'Forecaster')
    throw new CheckpointError(`load: ${path} contains a forecaster — expected an estimator (use tutti predict or load)`, { path })
  const { estimator, options = '{}' } = upgraded<ModelNotes>(estimatorFormat, metadata, path)
  const found = classes.get(estimator)
  const whole = found?.from?.(bytes, path)
  if (whole) return whole
  const isSaved = (each: ModelClass): boolean => 'fromBytes' in each.prototype
  if (!found || !isSaved(found)) {
    const known = [...classes.values()].filter(isSaved).map(({ name }) => name)
    const got = estimator ?? 'no model of an estimator'
    throw new CheckpointError(`load: ${path} contains ${got} — expected one of ${known.join(', ')}`, { path })
  }
  const given = Object.entries(JSON.parse(options) as object).filter(([, value]) => value !== null)
  const model = build({ kind: estimator, options: Object.fromEntries(given) })
  return (model as { fromBytes(bytes: Uint8Array, path: string): object }).fromBytes(bytes, path)
}

type Tensors = Record<string, NamedTensor>

/** The metadata of a model's own file. */
export type ModelNotes = Readonly<Record<string, string>>

/** Stores a fitted model in the file of the model that contains it: adds its tensors with the prefix `at.`, and returns its metadata. */
export function packModel(model: { toBytes(write?: typeof encodeSafetensors): Uint8Array }, at: number, tensors: Tensors): ModelNotes {
  // Most models hand over their tensors, which saves two copies of a large forest.
  let own: Safetensors | undefined
  const bytes = model.toBytes((given, metadata = {}) => {
    own = { tensors: given, metadata }
    return new Uint8Array()
  })
  own ??= decodeSafetensors(bytes, model.constructor.name)
  for (const [name, tensor] of Object.entries(own.tensors)) tensors[`${at}.${name}`] = tensor
  return own.metadata
}

/** The inverse of {@link packModel}. @param path - For error messages */
export function unpackModel(notes: ModelNotes, at: number, tensors: Tensors, path: string): object {
  const own = Object.entries(tensors).filter(([name]) => name.startsWith(`${at}.`))
  const named = Object.fromEntries(own.map(([name, tensor]) => [name.slice(`${at}.`.length), tensor]))
  return restore(encodeSafetensors(named, notes), path)
}
