import { statSync } from 'node:fs'
import { basename, extname, join } from 'node:path'
import { whileDecoding } from '../../base/files/while-decoding.ts'
import { moveSignal } from '../../base/abort.ts'
import { ConfigError, DataError, errorFromJSON, TuttiError } from '../../base/errors.ts'
import { adapt, type AdaptOptions, merge } from '../adapt.ts'
import type { Origin } from '../onnx/metadata.ts'
import { freeze } from '../freeze.ts'
import type { Model } from '../model.ts'
import { decodeFile, readBeside } from '../pretrained/onnx-file/decode-file.ts'
import { importDecoded } from '../onnx/import-decoded.ts'
import { type ImportedModel, importOnnx, type ImportOptions } from '../onnx/read.ts'
import { saveOnnx } from './save-onnx.ts'
import { type InputRows, type Predictions, Predictor, predictorOptions, type PredictorOptions } from '../predictor.ts'
import { replaceHead } from '../replace-head.ts'
import { kinds, requireKind, requireOptions, shown } from '../../base/option-checks.ts'
import { ColumnTransformer } from '../../data/preprocessing/column-transformer.ts'
import type { TableRows } from '../../data/preprocessing/table.ts'
import type { Transformer } from '../../data/preprocessing/transformer.ts'
import { areTokens } from '../pretrained/text-rows.ts'
import { smallBatchFor } from './few-rows.ts'
import { generates } from './generation/generates.ts'
import { type GenerationOptions, generationOptions } from './generation/generation-options.ts'
import { SharedWeights } from './generation/shared-weights.ts'
import { containsEstimator } from './is-estimator.ts'
import { KeptPredictor } from './kept-predictor.ts'
import { type ModelTable, rowForm } from './model-rows.ts'
import { networkAnswerer } from './network-answers.ts'
import type { Prediction, PredictOptions, RowsToPredict } from './prediction.ts'
import { type Answerer, answerer } from './answerer.ts'
import { predictRowsOf } from './predict-rows.ts'
import { isUnseen, peekValues, watchValues } from './unseen-values.ts'
import { requireDeviceChoice } from '../device-choice.ts'
import { poolWindows, sumsUpTexts } from './pool-windows.ts'

/** Options of {@link loadModel}. */
export const importOptions = { name: kinds.text, dims: kinds.object, output: kinds.text }

const score = { expected: 'a number from 0 to 1', fits: (value: unknown) => typeof value === 'number' && value >= 0 && value <= 1 }

/** A model with its parameter values. Training returns one, and can continue from one. */
export class TrainedModel implements AsyncDisposable {
  readonly model: Model
  /** Parameter values by name, in the shapes of `model.parameters`. */
  readonly values: Readonly<Record<string, Float32Array>>

  /** Facts about the training rows: their columns, their preprocessing and the names of the classes. */
  readonly table: ModelTable
  readonly #kept = new KeptPredictor()
  readonly #keptForFew = new KeptPredictor()
  #answerer: Answerer | undefined

  constructor(model: Model, values: Readonly<Record<string, Float32Array>>, table: ModelTable = {}) {
    this.model = model
    this.values = values
    this.table = table
  }

  /** The preprocessing for raw rows, if `train` was given `prepare`. */
  get preparation(): Transformer | undefined {
    return this.table.preparation
  }

  /** The names of the classes, ordered by class number. */
  get classes(): readonly string[] | undefined {
    return this.table.classes
  }

  /** The name, commit and licence of the pretrained model that this one began as. */
  get origin(): Origin | undefined {
    return this.table.origin
  }

  /**
   * Predicts rows: `await trained.predict(images)`, or `await trained.predict([{ age: 39, job: 'clerk' }])`. The first call compiles the
   * model. Later calls reuse it and may run concurrently. {@link close} releases its memory.
   *
   * For a dataset or a list of objects, columns and categories are matched by name. A model with preprocessing accepts raw rows, and the
   * preprocessing handles missing values and unknown categories. Without preprocessing, a dataset is normalised by its `normalize`, and
   * plain arrays must already be normalised. A pretrained text model accepts texts: `await trained.predict(['a quiet, moving film'])`.
   * A pretrained image model accepts files, `await trained.predict(['cat.jpg'])`, and datasets of images of any size.
   * A language model continues them, and returns `texts`: `await trained.predict(['Once upon a time'], { tokens: 40 })`.
   * @param rows - A dataset, a list of rows, or one flat array. For a model with several inputs, an object with one array per input.
   * @returns the output values; for a classifier, also the predicted class names and the probabilities
   * @throws {ShapeError} if the values do not form complete rows
   * @throws {DataError} for a missing column, text in a numeric column, or a missing value that no preprocessing fills
   */
  async predict(rows: TableRows | InputRows, given: PredictorOptions & GenerationOptions = {}): Promise<Predictions> {
    if (this.#arePrompts(rows)) return this.#generate(rows, given)
    const [options, stop] = moveSignal('predict', given, {})
    const isFree = kinds.object.fits(options) && options.batchSize === undefined && options.device !== 'gpu'
    const batchSize = isFree ? smallBatchFor(rows, this.model, this.origin !== undefined, options.intraOpThreads) : undefined
    const values = isUnseen(this) ? undefined : this.values
    const compute = (input: typeof rows): Promise<Predictions> =>
      batchSize === undefined
        ? this.#kept.predict(input, options, values, () => this.predictor(options), stop)
        : this.#keptForFew.predict(input, options, values, () => this.predictor({ ...options, batchSize }), stop)
    const { text } = this.table
    const pools = text?.readsWhole && text.secondColumn === undefined && !areTokens(rows) && sumsUpTexts(this.model, this.table)
    return pools ? poolWindows(this.model, this.table, rows, compute) : compute(rows)
  }

  /** Predicts one object for each row, as every model does. It accepts the rows and options of {@link predict}. */
  predictRows(rows: RowsToPredict, options: PredictOptions = {}): Promise<Prediction[]> {
    const known = { ...predictorOptions, ...(generates(this) && generationOptions) }
    return predictRowsOf(this, rows, options, { ...known, ...(this.table.media?.target?.kind === 'boxes' && { minScore: score }) })
  }

  /** @internal */
  [answerer](): Answerer {
    this.#answerer ??= networkAnswerer(this, (rows, options = {}, notes) =>
      this.#arePrompts(rows) ? this.#generate(rows, options, (note) => notes.say(note)) : this.predict(rows, options),
    )
    return this.#answerer
  }

  #arePrompts(rows: unknown): boolean {
    return generates(this) && (!areTokens(rows) || (Array.isArray(rows) && rows.length === 0))
  }

  async #generate(rows: unknown, options: PredictorOptions & GenerationOptions, say?: (note: string) => void): Promise<Predictions> {
    if (kinds.object.fits(options)) requireDeviceChoice('predict', options)
    return (await import('./generation/generate.ts')).generate(this, rows, options, say)
  }

  /** Releases the native memory that {@link predict} keeps, after its pending calls. The model can still be used. */
  async close(): Promise<void> {
    SharedWeights.forget(this)
    await Promise.all([this.#kept.close(), this.#keptForFew.close()])
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** Compiles a separate predictor for any number of calls, independently of {@link predict}. Close it after use. */
  predictor(options: PredictorOptions = {}): Promise<Predictor> {
    const form = { ...rowForm(this.model, this.table), isUnseen: isUnseen(this) }
    return Predictor.open(this.model, peekValues(this), options, form)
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
   * Returns the model with the matching parameters excluded from training: `trained.freeze('features.*')`. `*` matches any characters.
   * @throws {ConfigError} if a pattern matches no parameter
   */
  freeze(pattern: string | readonly string[]): TrainedModel {
    return new TrainedModel(freeze(this.model, pattern), this.values, this.table)
  }

  /**
   * Returns the model with a new last dense layer, `head`, for a different number of classes. All earlier layers keep their values.
   * A model that returns embeddings gets its first head.
   * @param seed - Seed of the initial values of the new layer (default: 1)
   * @throws {ConfigError} if the model has no dense layer
   */
  replaceHead(classes: number, seed?: number): TrainedModel {
    const { model, values } = replaceHead(this, classes, seed, {
      padding: this.table.text?.padding,
      isPretrained: this.origin !== undefined,
    })
    const { classes: _, labels: __, isRegression: ___, ...table } = this.table
    return new TrainedModel(model, values, table)
  }

  /**
   * Returns the model with low-rank adapters (LoRA): `trained.adapt({ rank: 8 })`. Training then changes only them and a head from
   * {@link replaceHead}, so workers send and store far fewer values.
   * @throws {ConfigError} if no layer can be adapted, or the model already has adapters
   */
  adapt(options: AdaptOptions): TrainedModel {
    const { model, values } = adapt(this, options)
    return new TrainedModel(model, values, this.table)
  }

  /** Returns the plain model with its adapters added into its weights. It predicts the same, and is faster. */
  merge(): TrainedModel {
    const { model, values } = merge(this)
    return new TrainedModel(model, values, this.table)
  }

  /**
   * Saves the inference model as ONNX, with a dynamic batch size and named parameters. Creates the folder if necessary. {@link loadModel}
   * reads the file for further training.
   * @param path - Must end in `.onnx`; `tutti export` writes other formats
   * @throws {ConfigError} if the file cannot be written
   */
  save(path: string): void {
    requireKind('save', 'path', kinds.text, path)
    const extension = extname(path)
    if (extension.toLowerCase() !== '.onnx') {
      const fix = extension === '.safetensors' ? 'tutti export writes safetensors' : 'tutti export writes other formats'
      throw new ConfigError(`save: a model is written as ONNX — expected a path that ends in .onnx, got ${shown(path)} (${fix})`, { path })
    }
    saveOnnx(path, this.model, this.values, this.table)
  }
}

/**
 * Loads a model from an ONNX file. A file from {@link TrainedModel.save} is restored exactly. Any other file is converted to tutti's
 * operators, which docs/onnx.md lists, and its floating-point tensors become parameters. External weight files are read too.
 * @param from - The file, or a run folder that contains `model.onnx`
 * @throws {DataError} if the file is missing or damaged, or has unsupported content
 */
export function loadModel(from: string, options: Omit<ImportOptions, 'external'> = {}): TrainedModel {
  requireKind('loadModel', 'path', kinds.text, from)
  requireOptions('loadModel', options, importOptions)
  const path = statSync(from, { throwIfNoEntry: false })?.isDirectory() ? join(from, 'model.onnx') : from
  const name = basename(path).replace(/\.onnx$/, '')
  try {
    return networkOf(importDecoded(decodeFile(path), { name, ...options, external: readBeside(path) }))
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) {
      refuseEstimator(join(from, 'model.safetensors'), error)
      throw new DataError(`model: cannot read ${path} — expected an ONNX file, or the folder of a finished run`, { path }, error)
    }
    if (error instanceof DataError) refuseEstimator(path, error)
    throw error instanceof TuttiError ? inFile(path, error) : error
  }
}

/** Reads the content of an ONNX file, as {@link loadModel} does. */
export function networkFromBytes(bytes: Uint8Array, options: ImportOptions = {}): TrainedModel {
  return networkOf(importOnnx(bytes, options))
}

function networkOf({ model, values, table = {} }: ImportedModel): TrainedModel {
  return whileDecoding(() => {
    const { preparation, ...known } = table
    const prepared = preparation ? { ...known, preparation: new ColumnTransformer([]).fromJSON(preparation) } : known
    return watchValues(new TrainedModel(model, values, prepared))
  })
}

/** @throws {DataError} if the file contains an estimator; the message names the call that loads it */
function refuseEstimator(path: string, cause: unknown): void {
  if (containsEstimator(path))
    throw new DataError(`model: ${path} contains an estimator — expected a network (open it with load)`, { path }, cause)
}

/** Adds the file name to an import error. */
function inFile(path: string, error: TuttiError): TuttiError {
  const named = errorFromJSON({ ...error.toJSON(), message: error.message.replace(/^import: /, `import: ${path}: `) })
  return Object.assign(named, { cause: error })
}
