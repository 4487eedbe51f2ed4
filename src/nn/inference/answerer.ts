/**
 * The one way from a row to an answer. Every model has an answerer, which describes its inputs and predicts a block of rows.
 *
 *     objects, lists, texts ── readRows ────┐
 *                                           ├─▶ block ── answerBlock ─▶ answers and notes
 *     a file ───────────────── fileBlocks ──┘
 */
import type { PromptColumns } from '../../data/prompt-text.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { MediaFile } from '../../data/media/media-file.ts'
import type { Media } from '../../data/media/targets/target-kind.ts'
import { type ColumnBlock, type TrainedColumns, usedColumns } from '../../data/preprocessing/column-block.ts'
import { type RowCheck, RowNotes } from '../../data/preprocessing/row-notes.ts'
import { UnseenWords } from '../../data/preprocessing/unseen-words.ts'
import type { Answers, PredictOptions } from './prediction.ts'
import type { ReadingNotes } from '../../data/preprocessing/checked-rows.ts'
import type { CellFormats } from '../../data/preprocessing/cell-formats.ts'
import type { JoinedPart } from '../join-inputs.ts'
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type DeviceChoice, requireDeviceChoice } from '../device-choice.ts'
import type { RequestBudget } from '../../data/request-budget.ts'
import type { Decoded } from '../../data/media/inputs/input-kind.ts'

/** A row is a list of numbers. */
export interface NumberInputs {
  readonly kind: 'numbers'
  readonly name: string
  readonly width: number
  /** The precision of the training rows. */
  readonly dtype: 'float32' | 'float64'
  /** Whether an empty field is passed on as NaN (default: false). */
  readonly acceptsMissing?: boolean
  /** Whether the model standardises the rows of a dataset (default: false). */
  readonly isScaled?: boolean
  /** The inputs of a network, under whose names a row may give its numbers. */
  readonly parts?: readonly JoinedPart[]
}

/** A row has the columns of a table. */
export interface ColumnInputs extends Omit<NumberInputs, 'kind'> {
  readonly kind: 'columns'
  readonly like: TrainedColumns
  /** Whether the model also takes its features by position, with codes for categories (default: false). */
  readonly takesCodes?: boolean
  /** The positions of the columns of which the model does not list all categories. */
  readonly partlyListed?: readonly number[]
}

export interface TextInputs {
  readonly kind: 'texts'
  /** The column that had the texts in training. */
  readonly column: string | undefined
  /** Set if the model reads two texts together. A block then has the JSON of each pair. */
  readonly secondColumn?: string | undefined
  /** Whether a text is a prompt, and may thus be a conversation (default: false). */
  readonly isPrompt?: boolean
  /** For prompts: the columns of the training, even if the user has chosen another `column`. */
  readonly learned?: PromptColumns
  /** Whether the cells of a table keep the spaces around them, as the prompts of training did (default: false). */
  readonly isExact?: boolean | undefined
}

/** A row is a recording, an image or a clip. */
export interface FileInputs {
  readonly kind: 'files'
  readonly media: Media
}

/** The rows continue time series. They depend on each other, so they form one block, which may be empty. */
export interface SeriesInputs {
  readonly kind: 'series'
  readonly like: TrainedColumns
  /** The column that rows may lack. It is the target, if they can have the future values of other columns. */
  readonly optional: string | undefined
  /** Valid rows, with made-up values. */
  readonly example: readonly object[]
  /** Reads at least one object or list. */
  datasetOf(rows: readonly unknown[], notes: ReadingNotes, formats?: CellFormats): Dataset
}

/** Only a script can give rows to such a model: it has several inputs or the user's own preprocessing, or is not fitted. */
export interface OtherInputs {
  readonly kind: 'other'
  readonly names: readonly string[]
}

export type Inputs = NumberInputs | ColumnInputs | TextInputs | FileInputs | SeriesInputs | OtherInputs

/** Rows that need no matching: numbers in row-major order, or texts. */
export interface ValueBlock<Values = ArrayLike<number> | readonly string[]> {
  readonly rows: number
  readonly values: Values
}

/** Rows that a script gave in a form that only its model reads, such as named inputs or the names of images. */
export interface GivenBlock {
  readonly rows: number
  readonly given: object
}

/** Files that the answerer decodes. */
export interface MediaBlock {
  readonly rows: number
  readonly files: readonly MediaFile[]
  /** Whether a file that cannot be read gets a note instead of an answer (default: false). */
  readonly skipsBroken?: boolean
  /** The files that other threads have already decoded, by their position. */
  readonly decoded?: readonly (Decoded | undefined)[]
}

/** The rows that a model predicts at once. A table stays a dataset if it is sparse or very wide, or if a script gave it so. */
export type Block = ColumnBlock | ValueBlock | Dataset | GivenBlock | MediaBlock

export interface AnswerOptions {
  /** The options for a network, or for the text encoder of a pipeline. */
  readonly network?: Omit<PredictOptions, 'onNote'>
  readonly forecast?: { readonly horizon?: number | undefined; readonly level?: number | undefined }
  /** `raw` gives the outputs even of a classifier. `detailed` adds the scores of outliers and the probabilities of clusters. */
  readonly form?: 'raw' | 'detailed' | undefined
  /** The lowest score of a box. */
  readonly minScore?: number | undefined
  readonly budget?: RequestBudget | undefined
}

export interface Answerer {
  readonly name: string
  readonly inputs: Inputs
  /** The kind of answer. `other` stands for clusters, outliers, vectors and actions, which have no true value in a column. */
  readonly task: 'classes' | 'values' | 'texts' | 'forecast' | 'other'
  readonly classes?: Answers['classes'] | undefined
  /** Whether the model gives only the probability of its best class (default: false). */
  readonly givesOnlyBest?: boolean
  /** Whether the model is a network or contains one, and thus takes a {@link DeviceChoice} (default: false). */
  readonly canUseGpu?: boolean | undefined
  /** The name of the target column, if the model records it. */
  readonly target?: string | undefined
  /** Starts a check for drift. `load` sets it if the run folder has a profile of the training rows. */
  checkDrift?: () => RowCheck
  /** @throws {DataError} naming a bad row of the block */
  answer(block: Block, options: AnswerOptions, notes: RowNotes): Promise<Answers>
}

/** The key of a model's answerer. It is a symbol, so that it is no part of the public classes and cannot clash with a subclass. */
export const answerer = Symbol('answerer')

/** Starts the notes of one call, request or command. */
export function notesFor({ inputs, checkDrift }: Answerer): RowNotes {
  if (inputs.kind !== 'columns') return new RowNotes()
  const unseen = new UnseenWords(inputs.like, inputs.partlyListed)
  return new RowNotes(inputs.like, checkDrift ? [unseen, checkDrift()] : [unseen])
}

/** @throws {ConfigError} if the model cannot compute as the options say */
export function requireFitsModel(who: string, { name, canUseGpu }: Answerer, choice: DeviceChoice): void {
  const expected = 'a network, or a model with text embeddings'
  if (choice.device === 'gpu' && !canUseGpu)
    throw new ConfigError(faultText(`${who}: ${name} cannot use a GPU`, expected, 'another model', 'leave out the device'))
  requireDeviceChoice(who, choice)
}

/** Predicts a block, and adds its rows to the notes. */
export async function answerBlock(model: Answerer, block: Block, options: AnswerOptions, notes: RowNotes): Promise<Answers> {
  const answers = await model.answer(block, options, notes)
  notes.add(block)
  return answers
}

/** The inputs of a model of a table. */
export function columnInputs(like: TrainedColumns, dtype: NumberInputs['dtype']): ColumnInputs {
  return { kind: 'columns', name: 'x', width: like.columns.length, dtype, acceptsMissing: true, like }
}

/** The names of the training columns that a model does not read. */
export function unusedColumns({ inputs }: Answerer): ReadonlySet<string> {
  if (inputs.kind !== 'columns') return new Set()
  const used = usedColumns(inputs.like)
  return new Set(inputs.like.columns.filter((_, at) => !used.has(at)).map(({ name }) => name))
}
