import { readFileSync, statSync } from 'node:fs'
import { basename, extname, join } from 'node:path'
import { ConfigError, DataError, errorFromJSON, TuttiError } from '../errors.ts'
import { freeze } from '../nn/freeze.ts'
import type { Model } from '../nn/model.ts'
import { importOnnx } from '../nn/onnx/read.ts'
import type { ImportOptions } from '../nn/onnx/read.ts'
import { exportOnnx } from '../nn/onnx/write.ts'
import { type InputRows, type Predictions, Predictor, type PredictorOptions } from '../nn/predictor.ts'
import { replaceHead } from '../nn/replace-head.ts'
import { kinds, requireKind, requireOptions, shown } from '../option-checks.ts'
import { replaceFile } from '../records/replace-file.ts'
import { ColumnTransformer } from '../preprocessing/column-transformer.ts'
import type { TableRows } from '../preprocessing/table.ts'
import type { Transformer } from '../preprocessing/transformer.ts'
import { estimatorCall } from './is-estimator.ts'
import { KeptPredictor } from './kept-predictor.ts'
import { type ModelTable, rowForm } from './model-rows.ts'
import { readBeside } from './read-beside.ts'

/** Options of {@link loadModel}. */
const importOptions = { name: kinds.text, dims: kinds.object, output: kinds.text }

/** A model with its parameter values: what training gives, and what goes on. */
export class TrainedModel implements AsyncDisposable {
  readonly model: Model
  /** Parameter values by name, in the shapes of `model.parameters`. */
  readonly values: Readonly<Record<string, Float32Array>>

  /** What it knows of the rows that it learned from: their columns, what is done with them, and the names of classes. */
  readonly table: ModelTable
  readonly #kept = new KeptPredictor()

  constructor(model: Model, values: Readonly<Record<string, Float32Array>>, table: ModelTable = {}) {
    this.model = model
    this.values = values
    this.table = table
  }

  /** What is done with raw rows first, where `train` was given `prepare`. */
  get preparation(): Transformer | undefined {
    return this.table.preparation
  }

  /** Names of the classes, by their numbers. */
  get classes(): readonly string[] | undefined {
    return this.table.classes
  }

  /**
   * Predicts for rows: `await trained.predict(images)`, `await trained.predict([{ age: 39, job: 'clerk' }])`. The first call compiles the model, the next ones use it
   * again, also at the same time. {@link close} gives its memory back.
   *
   * Columns of a data set, and of a list of objects, are found by their names, and words by their letters. A model with a preparation takes raw rows: gaps, and
   * words that it has not seen, as the preparation says. Without one the rows of a data set are normalised as the data set says; arrays must be.
   * @param rows - A data set, a list of rows, or row after row in one array; of a model with several inputs, an array for each by name
   * @returns values, and of a classifier the names of classes with their probabilities
   * @throws {ShapeError} SHAPE when the elements are no whole rows
   * @throws {DataError} DATA naming a column that is not there, a word where a number is expected, or a missing value that no preparation fills
   */
  predict(rows: TableRows | InputRows, options: PredictorOptions = {}): Promise<Predictions> {
    return this.#kept.predict(rows, options, this.values, () => this.predictor(options))
  }

  /** Gives back the native memory that {@link predict} keeps, after the calls that use it. The model can still be used. */
  close(): Promise<void> {
    return this.#kept.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** The model, compiled for any number of calls, apart from {@link predict}. Close it. */
  predictor(options: PredictorOptions = {}): Promise<Predictor> {
    return Predictor.open(this.model, this.values, options, rowForm(this.model, this.table))
  }

  /** The layers as a table: {@link Model.summary}. */
  summary(): string {
    return this.model.summary()
  }

  /** The layers as a picture: {@link Model.picture}. */
  picture(): string {
    return this.model.picture()
  }

  /**
   * The model with parameters that training leaves as they are: `trained.freeze('features.*')`. `*` stands for any characters.
   * @throws {ConfigError} when a pattern fits no parameter
   */
  freeze(pattern: string | readonly string[]): TrainedModel {
    return new TrainedModel(freeze(this.model, pattern), this.values, this.table)
  }

  /**
   * The model with a new last dense layer, `head`, for other classes; everything before it keeps its values.
   * @param seed - Of the first values of the new layer (default 1)
   * @throws {ConfigError} when the model has no dense layer
   */
  replaceHead(classes: number, seed?: number): TrainedModel {
    const { model, values } = replaceHead(this, classes, seed)
    const { classes: _, ...table } = this.table
    return new TrainedModel(model, values, table)
  }

  /**
   * Writes the inference model as ONNX (dynamic batch, parameters under their names), making the folder where there is none;
   * {@link loadModel} reads it back for further training.
   * @param path - Ends in `.onnx`; `tutti export` writes other formats
   * @throws {ConfigError} when it cannot be written there.
   */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    const extension = extname(path)
    if (extension.toLowerCase() !== '.onnx') {
      const mend = extension === '.safetensors' ? 'tutti export writes safetensors' : 'tutti export writes other formats'
      throw new ConfigError(`save: a model is written as ONNX — expected a path that ends in .onnx, got ${shown(path)} (${mend})`, { path })
    }
    replaceFile(path, exportOnnx(this.model, this.values, this.table))
  }
}

/**
 * Reads a model from an ONNX file: one that {@link TrainedModel.save} wrote as it was, any other as a network of our operators whose
 * floating-point tensors are parameters (docs/onnx.md lists the operators). Weights that a big file keeps beside it are read, too.
 * @param from - The file, or the folder of a run, whose `model.onnx` is read
 * @throws {DataError} when the file is missing, damaged, or has what cannot be read.
 */
export function loadModel(from: string, options: Omit<ImportOptions, 'external'> = {}): TrainedModel {
  requireKind('loadModel', 'path', kinds.text, from)
  requireOptions('loadModel', options, importOptions)
  const path = statSync(from, { throwIfNoEntry: false })?.isDirectory() ? join(from, 'model.onnx') : from
  let bytes: Uint8Array
  try {
    bytes = readFileSync(path)
  } catch (cause) {
    refuseEstimator(join(from, 'model.safetensors'), cause)
    throw new DataError(`model: cannot read ${path} — expected an ONNX file, or the folder of a finished run`, { path }, cause)
  }
  const name = basename(path).replace(/\.onnx$/, '')
  try {
    const { model, values, table: { preparation, ...known } = {} } = importOnnx(bytes, { name, ...options, external: readBeside(path) })
    const table = preparation ? { ...known, preparation: new ColumnTransformer([]).fromJSON(preparation) } : known
    return new TrainedModel(model, values, table)
  } catch (error) {
    if (error instanceof DataError) refuseEstimator(path, error)
    throw error instanceof TuttiError ? inFile(path, error) : error
  }
}

/** @throws {DataError} that names the call for a file which holds an estimator */
function refuseEstimator(path: string, cause: unknown): void {
  const call = estimatorCall(path)
  if (call !== undefined) throw new DataError(`model: ${path} holds an estimator — expected a network (${call} reads it)`, { path }, cause)
}

/** An error of the import that says which file it is. */
function inFile(path: string, error: TuttiError): TuttiError {
  const named = errorFromJSON({ ...error.toJSON(), message: error.message.replace(/^import: /, `import: ${path}: `) })
  return Object.assign(named, { cause: error })
}
