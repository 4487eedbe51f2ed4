import { readFileSync } from 'node:fs'
import { faultText } from '../../base/text/fault-text.ts'
import { DataError } from '../../base/errors.ts'
import { type Kind, kinds, oneOf, shown } from '../../base/option-checks.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { warn } from '../../base/warn.ts'
import type { ModelFolder } from './hub/model-folder.ts'

/** The advice for a model that tutti's architectures cannot represent. */
export const useOnnx = 'export the model to ONNX, and read that file with tutti import'

/** The advice for a model of sounds, such as Whisper. */
export const useArrays = (file: string): string =>
  `tutti cannot transcribe; to train the model, save its inputs and labels as arrays, and use tutti run --model ${file} --data rows.npz`

/** The classes of transformers for the supported architectures. */
const usualClasses = new RegExp(
  '^(Bert|DistilBert|(XLM)?Roberta|MPNet|GPT2|Llama|Mistral|Qwen[23]|ResNet|ViT|Dinov2)(Model|LMHeadModel|DoubleHeadsModel|Backbone|For(' +
    '(Sequence|Token|Image)Classification|(Masked|Causal)LM|MaskedImageModeling|PreTraining|QuestionAnswering|MultipleChoice|NextSentencePrediction))$',
)

/** A JSON file of a pretrained model, such as `config.json`. Every value is checked when it is read. */
export class Settings {
  /** The model and the file, for errors. */
  readonly where: string
  /** The unchecked content. */
  readonly json: Readonly<Record<string, unknown>>
  readonly #read = new Set<string>()

  constructor(where: string, json: Readonly<Record<string, unknown>>) {
    this.where = where
    this.json = json
  }

  /** Reads a value without a check. Null counts as undefined. */
  value(key: string): unknown {
    this.#read.add(key)
    return this.json[key] ?? undefined
  }

  /** Marks keys that have no effect on this model. */
  skip(keys: readonly string[]): void {
    for (const key of keys) this.#read.add(key)
  }

  /** The keys that have a value, and were neither read nor skipped. */
  unread(): string[] {
    return Object.keys(this.json).filter((key) => !this.#read.has(key) && !isEmpty(this.json[key]))
  }

  /** Tells the user that the results may differ from those of Python. */
  warn(reason: string): void {
    const printable = reason.slice(0, 1000).replaceAll(/\p{C}/gu, ' ')
    warn(`${this.where}: ${printable} (compare a few predictions with those of Python)`)
  }

  /** @param otherwise - The value if the file has none, or null. Without it, the value is required */
  get<T>(key: string, kind: Kind, otherwise?: T, fix = 'use a complete copy of the model'): T {
    const value = this.value(key) ?? otherwise
    if (kind.fits(value)) return value as T
    throw new DataError(faultText(`${this.where}: ${key} cannot be used`, kind.expected, shown(value), fix))
  }

  count(key: string, otherwise?: number): number {
    return this.get(key, kinds.count, otherwise)
  }

  number(key: string, otherwise?: number): number {
    return this.get(key, kinds.notNegative, otherwise)
  }

  flag(key: string, otherwise: boolean): boolean {
    return this.get(key, kinds.flag, otherwise)
  }

  /** Reads a value of which tutti supports only some. The first one is the default. */
  choice<const Word extends string>(key: string, ...words: readonly [Word, ...Word[]]): Word {
    return this.get(key, oneOf(...words), words[0], useOnnx)
  }

  /** Refuses every other value of a setting, because tutti would compute something else than the model's own library. */
  only(key: string, value: number | boolean): void {
    this.get(key, { expected: String(value), fits: (given) => given === value }, value, useOnnx)
  }

  /** Refuses a setting, unless it is empty. */
  none(key: string, fix = useOnnx): void {
    this.get(key, { expected: 'none', fits: isEmpty }, undefined, fix)
  }

  /** Whether the class that saved the model has this ending, such as `ForSequenceClassification`. */
  isClass(ending: string): boolean {
    return this.get<readonly unknown[]>('architectures', kinds.array, []).some((name) => String(name).endsWith(ending))
  }

  /** The name of the class that saved the model, unless it is one of transformers. */
  ownClass(): string | undefined {
    return this.get<readonly string[]>('architectures', kinds.array, []).find((name) => !usualClasses.test(name))
  }

  /** The names of the `count` outputs of a head: classes that exclude each other, or labels that do not. Values have none. */
  outputNames(count: number | undefined): { readonly classes?: readonly string[]; readonly labels?: readonly string[] } {
    const problem = this.json['problem_type']
    if (count === undefined || count < 2 || problem === 'regression') return {}
    const given = this.get<Readonly<Record<number, unknown>>>('id2label', kinds.object, {})
    const names = Array.from({ length: count }, (_, number) => (typeof given[number] === 'string' ? given[number] : String(number)))
    return problem === 'multi_label_classification' ? { labels: names } : { classes: names }
  }
}

const isEmpty = (value: unknown): boolean => value === undefined || (typeof value === 'object' && Object.keys(value ?? {}).length === 0)

/** Reads a text file of a model, without a byte order mark. Undefined if the model has no such file. */
export async function readText(folder: ModelFolder, file: string): Promise<string | undefined> {
  const path = await folder.file(file)
  if (path === undefined) return undefined
  try {
    return readFileSync(path, 'utf8').replace(/^\uFEFF/, '')
  } catch (cause) {
    const got = (cause as { code?: string }).code
    throw new DataError(faultText(`${folder.origin.name}: cannot read ${file}`, 'a file', got, 'check its permissions'), { path }, cause)
  }
}

const opened = new WeakMap<ModelFolder, Map<string, Settings | undefined>>()

/** The JSON files of a model that were asked for so far, by name. */
export function settingsOf(folder: ModelFolder): Map<string, Settings | undefined> {
  if (!opened.has(folder)) opened.set(folder, new Map())
  return opened.get(folder)!
}

/** Reads a JSON file of a model, once. Undefined if the model has no such file. @throws {DataError} if it is damaged */
export async function readSettings(folder: ModelFolder, file: string): Promise<Settings | undefined> {
  const files = settingsOf(folder)
  if (!files.has(file)) files.set(file, await parseSettings(folder, file))
  return files.get(file)
}

/** Like {@link readSettings}, but a missing file counts as an empty one. */
export async function optionalSettings(folder: ModelFolder, file: string): Promise<Settings> {
  return (await readSettings(folder, file)) ?? new Settings(`${folder.origin.name}: ${file}`, {})
}

async function parseSettings(folder: ModelFolder, file: string): Promise<Settings | undefined> {
  const text = await readText(folder, file)
  if (text === undefined) return undefined
  const [where, json] = [`${folder.origin.name}: ${file}`, objectIn(text)]
  if (json === undefined)
    throw new DataError(faultText(`${where} is damaged`, 'JSON', 'something else', 'use a complete copy of the model'))
  return new Settings(where, json)
}
