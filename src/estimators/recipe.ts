/** Converts between unfitted models and plain data, and changes the options of models. */
import { ConfigError } from '../base/errors.ts'
import type { Recipe } from '../systems/shared/recipe.ts'
import { type ColumnSteps, ColumnTransformer } from '../data/preprocessing/column-transformer.ts'
import type { Transformer } from '../data/preprocessing/transformer.ts'
import { Estimator } from './estimator.ts'
import type { Member } from './meta-estimator.ts'
import { Pipeline } from './pipeline.ts'
import { build, fromPlain, isModel, restore, toPlain } from './registry.ts'

type Model = Estimator<object, unknown> | Pipeline | Transformer
type Options = Readonly<Record<string, unknown>>

/** The class and the options of a model, without its fitted state. @throws {ConfigError} for a user's own class or a function option */
export function recipeOf(model: Model): Recipe {
  return toPlain(model, true) as Recipe
}

/** Constructs an unfitted model. @throws {ConfigError} for an unknown class or invalid options */
export function modelFrom<Made extends Model = Member>(recipe: Recipe): Made {
  return build(recipe) as Made
}

/**
 * Restores an estimator or a pipeline from the result of its `toBytes`.
 * @param path - The origin of the bytes, for error messages
 * @throws {CheckpointError} if the bytes contain no known model
 */
export function modelFromBytes(bytes: Uint8Array, path: string): Member {
  return restore(bytes, path) as Member
}

/**
 * Returns an unfitted clone with changed options. For a pipeline, plain names are options of the last step. As in scikit-learn,
 * `part__option` reaches a step by its class name in lower case (`svc__C`), a nested model (`estimator__maxDepth`), or a named member.
 * The name of a part alone replaces that part. Values may be recipes.
 * @throws {ConfigError} for an unknown name or an invalid value
 */
export function withOptions<Given extends Model>(model: Given, options: Options): Given {
  const changes = fromPlain(options) as Options
  const who = model.constructor.name
  if (model instanceof Pipeline) {
    // The constructor checks the steps, and the clone has the class of the model.
    const { steps } = new Pipeline(changedSteps(who, model.steps, changes) as unknown as Pipeline['steps'])
    return Object.assign(model.clone(), { steps }) as Given
  }
  const current = model.options as Options
  const lists = model instanceof ColumnTransformer ? { transformers: model.transformers } : current
  const entries = Object.values(lists).filter(isNamedList).flat()
  const nested = Object.entries(current).filter(([, value]) => isModel(value))
  const { parts, own } = changedParts(who, new Map([...nested, ...entries.map(([name, part]) => [name, part] as const)]), changes)
  const renewed = (list: NamedList): unknown[] => list.map(([name, , ...rest]) => [name, parts.get(name), ...rest])
  const kept = Object.entries(current).map(([name, value]) => [name, isNamedList(value) ? renewed(value) : (parts.get(name) ?? value)])
  const given = own.map(([name, value]) => [model instanceof Estimator ? model.optionName(name) : name, value])
  const all = Object.fromEntries([...kept, ...given]) as object
  if (model instanceof ColumnTransformer) return new ColumnTransformer(renewed(model.transformers) as ColumnSteps[], all) as Model as Given
  return new (model.constructor as new (options: object) => Given)(all)
}

type NamedList = readonly (readonly [string, unknown, ...unknown[]])[]

function isNamedList(value: unknown): value is NamedList {
  const isEntry = (entry: unknown): boolean => Array.isArray(entry) && typeof entry[0] === 'string'
  return Array.isArray(value) && value.every(isEntry) && (value as NamedList).some(([, part]) => [part].flat().some(isModel))
}

/** Changes a list of steps. They have the names that `make_pipeline` of scikit-learn gives them. */
function changedSteps(who: string, steps: readonly unknown[], changes: Options): unknown[] {
  const classes = steps.map((step) => (typeof step === 'string' ? step : (step as object).constructor.name.toLowerCase()))
  const count = (name: string, end: number): number => classes.slice(0, end).filter((other) => other === name).length
  const names = classes.map((name, at) => (count(name, classes.length) > 1 ? `${name}-${count(name, at + 1)}` : name))
  const isForStep = (name: string): boolean => names.includes(name.split('__')[0])
  const last = steps.at(-1) as { readonly options?: Options }
  const hasParts = Object.values(last.options ?? {}).some((value) => isModel(value) || isNamedList(value))
  const isForLast = (name: string): boolean => !isForStep(name) && (hasParts || !name.includes('__'))
  const routed = Object.entries(changes).map(([name, value]) => [isForLast(name) ? `${names.at(-1)}__${name}` : name, value])
  const { parts } = changedParts(who, new Map(names.map((name, at) => [name, steps[at]])), Object.fromEntries(routed) as Options)
  return [...parts.values()]
}

/** Applies the changes that name a part, and returns the others as `own`. */
function changedParts(
  who: string,
  given: ReadonlyMap<string, unknown>,
  changes: Options,
): { readonly parts: ReadonlyMap<string, unknown>; readonly own: readonly (readonly [string, unknown])[] } {
  const parts = new Map(given)
  const own: [string, unknown][] = []
  const inner = new Map<string, Options>()
  for (const [name, value] of Object.entries(changes)) {
    const [part, ...rest] = name.split('__')
    if (rest.length > 0) inner.set(part, { ...inner.get(part), [rest.join('__')]: value })
    else if (parts.has(name)) parts.set(name, value)
    else own.push([name, value])
  }
  for (const [name, options] of inner) {
    const part = parts.get(name)
    if (Array.isArray(part)) parts.set(name, changedSteps(who, part, options))
    else if (isModel(part)) parts.set(name, withOptions(part as Model, options))
    else {
      const known = [...parts].flatMap(([other, each]) => (typeof each === 'string' ? [] : [`${other}__`]))
      const expected = known.length > 0 ? `a name that starts with ${known.join(' or ')}` : 'a name without __'
      throw new ConfigError(`${who}: no option ${name}__${Object.keys(options)[0]} — expected ${expected}`)
    }
  }
  return { parts, own }
}
