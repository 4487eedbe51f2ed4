import { ConfigError } from '../base/errors.ts'
import { readSaved } from '../base/files/read-saved.ts'
import type { Estimator } from './estimator.ts'
import type { Pipeline, RawRows } from './pipeline.ts'
import { modelFromBytes } from './recipe.ts'
import type * as exported from './index.ts'

/** An estimator that was loaded from a file. If the training columns had names, it matches the columns of plain rows by name. */
export type LoadedEstimator = Estimator<object, unknown> & {
  predict(x: RawRows): ArrayLike<number> | Promise<ArrayLike<number>>
}

/** The members of a classifier. The compiler cannot know whether a file contains one. Await the results of nearest neighbours. */
type OfClassifier = Pick<Pipeline, 'classes_' | 'predictProba' | 'decisionFunction'>

type Instances<Class> = Class extends abstract new (...given: never) => infer Instance ? Instance : never

type BuiltIn = Extract<Instances<(typeof exported)[Capitalize<string> & keyof typeof exported]>, Estimator<object, unknown>>

/** Any saved estimator or pipeline. `BuiltIn` allows a cast to a class without the members of a classifier, such as `as KMeans`. */
export type SavedEstimator = (LoadedEstimator & OfClassifier) | (LoadedEstimator & OfClassifier & BuiltIn) | Pipeline

/**
 * Every estimator must be assignable to the result of {@link loadEstimator}, so these members are optional. Only `any` allows their use
 * without a check.
 */
// biome-ignore lint/suspicious/noExplicitAny: see above
type MaybeOfClassifier = { readonly [Name in keyof OfClassifier]?: any }

/**
 * Loads any saved estimator or pipeline of this package: `loadEstimator('model.safetensors').predict(rows)`.
 * For exact types of `classes_` and `predictProba`, cast the result to its class, or use `load(path, { kind: 'estimator' })`.
 * @param path - The file, or the output folder of `tutti fit`
 * @throws {DataError} if the file cannot be read
 * @throws {CheckpointError} if the file does not contain an estimator
 */
export function loadEstimator(path: string): (LoadedEstimator & MaybeOfClassifier) | Pipeline {
  if (/\.onnx$/i.test(path))
    throw new ConfigError(`load: ${path} is an ONNX file — expected one that ends in .safetensors (read ONNX files with OnnxModel.read)`)
  return modelFromBytes(readSaved(path), path) as SavedEstimator
}
