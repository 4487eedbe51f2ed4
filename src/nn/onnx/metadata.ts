/** The metadata that tutti adds to an ONNX file. Other programs run the graph; tutti uses the metadata to continue training. */
import type { SideColumns } from '../../data/prompt-text.ts'
import type { Origin } from '../../data/origin.ts'
import type { ImageResize } from '../../data/image-resize.ts'
import type { ColumnInfo } from '../../data/preprocessing/table.ts'
import type { TransformerJSON } from '../../data/preprocessing/transformer.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import { parseJson } from '../../base/files/parse-json.ts'
import type { Media } from '../../data/media/targets/target-kind.ts'
import { upgraded } from '../../stored/format.ts'
import { onnxFormat } from '../../stored/onnx.ts'

/** Keys of a file's metadata. */
export const metadataKeys = { model: 'tutti.model', table: 'tutti.table', graph: 'tutti.graph' } as const

/** The metadata of a file, and the table that it describes. @throws {DataError} if a newer tutti has written it */
export function metadataOf(
  entries: readonly { readonly key?: string | null; readonly value?: string | null }[] | null | undefined,
  name: string,
): Metadata {
  const texts = Object.fromEntries((entries ?? []).map(({ key, value }) => [key ?? '', value ?? '']))
  const table = texts[metadataKeys.table]
  return upgraded(onnxFormat, { ...texts, table: table ? parseJson(table) : undefined }, name)
}

interface Metadata {
  readonly [metadataKeys.model]?: string
  /** The fingerprint of the graph. Without it, the graph counts as unchanged. */
  readonly [metadataKeys.graph]?: string
  readonly table: TableJSON | undefined
}

/** A column, with the name of its graph input if that is different. */
export interface ColumnJSON extends ColumnInfo {
  readonly input?: string
  /** Set if every training row had a value, so that new rows must have the column. */
  readonly isRequired?: true
}

/** Returns a function that gives a column a unique input name. A column may be unnamed, or have the name of a parameter. */
export function inputNames(columns: readonly ColumnInfo[], onnx: OnnxBuilder): (column: ColumnInfo) => string {
  return (column) => onnx.unique(column.name === '' ? `x${columns.indexOf(column)}` : column.name)
}

/** A description of the table that a model was trained on, as plain data. */
export interface TableJSON {
  /** Class number → name. */
  readonly classes?: readonly string[]
  /** The name of each output, if it is the logit of a label, and a row can have several labels. */
  readonly labels?: readonly string[]
  /** Set if several outputs are known to be values instead of the scores of classes. */
  readonly isRegression?: boolean
  /** The columns: their names, their categories, and the formats of dates and missing values. */
  readonly columns?: readonly ColumnJSON[]
  /** Mean and standard deviation of the raw columns, if the rows were scaled by `data.standardise`. */
  readonly scaled?: { readonly mean: readonly number[]; readonly std: readonly number[] }
  /** The preprocessing for raw rows. */
  readonly preparation?: TransformerJSON
  /** Set if the model is the policy of an agent. */
  readonly policy?: PolicyJSON
  /** Set if the model began as a pretrained one. */
  readonly origin?: Origin
  /** Set if the model reads texts. */
  readonly text?: TextJSON
  /** Set if the model reads images of any size. Its graph takes the resized pixels, from 0 to 1. */
  readonly image?: ImageResize
  /** Set if the model has learned from recordings, images or clips that a collection listed. */
  readonly media?: Media
}

export type { Origin }

/** How texts become the tokens of a model. */
export interface TextJSON extends SideColumns {
  /** The content of a `tokenizer.json` of Hugging Face. */
  readonly tokenizer: string
  /** The token that fills a row after its text. The model ignores it, so a row may also be shorter than the model's input. */
  readonly padding: number
  /** Set if the model continues texts: the token that ends a text. It also stands for an empty prompt. */
  readonly end?: number
  /** All tokens that end a text, if there are several. */
  readonly ends?: readonly number[]
  /** The most tokens of a generated text with its prompt, if the model has no table of positions. */
  readonly positions?: number
  /** The text that is put before every text, such as `query: `. */
  readonly prompt?: string
  /** Whether a long text loses its start instead of its end. */
  readonly keepsEnd?: boolean
  /** Absent if the user has asked for a cut, or if a head has learned from cut texts. Otherwise long texts are pooled, and answers must fit. */
  readonly readsWhole?: true
  /** Whether texts are split without the corrections of the library, and cut by their characters. */
  readonly isBasic?: boolean
  /** The column that had the texts in training. */
  readonly column?: string
  /** Set if the model reads two texts together: the column of the second. */
  readonly secondColumn?: string
  /** The column that had the answers in training, unless they were part of conversations. */
  readonly answerColumn?: string
  /** Whether a plain text is a prompt to answer, instead of a text to continue. With `chat`, it becomes a message of the user. */
  readonly answers?: boolean
  readonly chat?: ChatJSON
  readonly generation?: GenerationJSON
  /** Set if an encoder reads the prompt. `start` is the first token of the decoder, and `tokenizer` that of the prompt if it differs. */
  readonly source?: { readonly start: number; readonly tokenizer?: string }
  /** Whether the model has learned one running text, in which the end of a line is a token like any other. */
  readonly isRunning?: boolean
  /** Whether the model generates without a key-value cache. */
  readonly isUncached?: boolean
}

/** The model's own defaults for the options of generation. */
export interface GenerationJSON {
  /** Whether it draws its tokens at random, also for an answer. */
  readonly draws?: boolean
  readonly temperature?: number
  readonly topK?: number
  readonly topP?: number
  readonly repetitionPenalty?: number
  /** The tokens that it never writes. */
  readonly suppressed?: readonly number[]
}

/** A chat template of Hugging Face. */
export interface ChatJSON {
  /** The template, in Jinja. */
  readonly template: string
  /** Its variables for the special tokens, such as `bos_token`. */
  readonly tokens: Readonly<Record<string, string>>
  /** Whether tutti has supplied it, because the model had none. */
  readonly isPlain?: boolean
}

/** A description of a policy, as plain data. */
export interface PolicyJSON {
  /** The fields have the same meaning as in `EnvironmentSpec`. */
  readonly environment: {
    readonly id: string
    readonly observation: readonly number[]
    readonly actions: number
    readonly bounds?: { readonly low: readonly number[]; readonly high: readonly number[] }
    readonly players?: number
  }
  /** Whether `tutti predict` ranks all outputs, instead of answering with actions. */
  readonly ranksOutputs?: boolean
  /** For the best policy of a run: the step and the mean return of its evaluation. */
  readonly best?: { readonly step: number; readonly metric: number }
}
