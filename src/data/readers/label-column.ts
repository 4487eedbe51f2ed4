import type { Tensor, TargetDType } from '../dataset.ts'
import { storedValues } from '../disk/blocks.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { listed } from '../../base/text/fault-text.ts'
import { flagOf, spellingsOf, withOneSpelling } from '../spellings.ts'
import { unlabelled } from '../rows/unlabelled.ts'
import { numberOf } from './number-text.ts'
import type { ReadOptions } from './reader.ts'
import { sorted } from './categories.ts'
import { alikeFinder, alikeText, withFirstSpelling } from './alike-classes.ts'

const autoClassLimit = 20
const distinctLimit = 1000
/** Maximum number of classes. A column with more distinct values contains ids, which would fill the heap. */
const mostClasses = 2_000_000

interface LabelOptions extends Pick<ReadOptions, 'task' | 'classes'> {
  readonly dtype?: 'float32' | 'float64' | undefined
  /** Whether each different text is a class, even if it looks like a number. */
  readonly isLiteral?: boolean
  /** Whether `yes` and `Yes` are one class (default: false). */
  readonly mergesAlike?: boolean
}

/** The result of {@link LabelColumn.add} for a missing target. */
export const noLabel = 'a value'
/** The same for a word in a regression target. */
export const noNumber = 'a finite number as label'

/**
 * Collects the target column, and decides at the end whether it contains classes or regression values. If all targets are plain numbers,
 * `+1`, `1.0` and `1` are the same class. If all are booleans, 0 or 1, so are `true` and `1`.
 * Otherwise the texts are kept exactly: `01` differs from `1`, and `5E1` from `50`.
 */
export class LabelColumn {
  readonly #fixed: ReadonlyMap<string, number> | undefined
  readonly #classNames: readonly string[] | undefined
  readonly #isLiteral: boolean
  readonly #mergesAlike: boolean
  #findAlike: ((text: string) => number | undefined) | undefined
  readonly #read: (text: string) => number
  /** The code of each target text, in order of appearance. Undefined once the task is known to be regression. */
  #codes: Map<string, number> | undefined = new Map()
  #rowCodes: RowWriter<'int32'> | undefined
  readonly #texts: string[] = []
  /** The numeric value of each code. */
  readonly #numbers: number[] = []
  /** Whether the targets could be regression values: all are numbers, and none has leading zeros. */
  #areNumbers: boolean
  /** The targets, once the task is known to be regression. */
  readonly #values: RowWriter<'float32' | 'float64'>

  /**
   * @param read - Converts a target to a number, or to NaN if it is not one
   * @param expectedRows - Number of rows to reserve address space for; memory is used only as rows arrive
   */
  constructor(options: LabelOptions, read: (text: string) => number = numberOf, expectedRows = 1024) {
    this.#values = new RowWriter(options.dtype ?? 'float32', expectedRows, 'target')
    this.#classNames = options.classes
    this.#read = read
    this.#isLiteral = options.isLiteral === true
    this.#mergesAlike = options.mergesAlike === true
    const task = options.classes ? 'classification' : (options.task ?? 'auto')
    if (options.classes) {
      const names = options.classes.map((name) => name.normalize('NFC'))
      // Another file may spell the same number or boolean differently.
      const others = names.every(isPlain) ? (name: string) => [canonical(name)] : spellingsOf
      const spellings = names.flatMap((name, code) => others(name).map((spelling) => [spelling, code] as const))
      this.#fixed = new Map([...spellings, ...names.map((name, code) => [name, code] as const)])
    }
    if (task === 'regression') this.#codes = undefined
    else this.#rowCodes = new RowWriter('int32', expectedRows, 'target')
    this.#areNumbers = task === 'auto' && !this.#isLiteral
  }

  get rows(): number {
    return this.#values.length + (this.#rowCodes?.length ?? 0)
  }

  /** Whether targets must be passed as text. Numbers are enough once the task is known to be regression. */
  get wantsText(): boolean {
    return this.#codes !== undefined
  }

  /** Adds the next target. Returns undefined on success, and otherwise a description of what was expected. */
  add(text: string): string | undefined {
    if (this.#fixed) {
      const code =
        this.#fixed.get(text) ??
        (isPlain(text) ? this.#fixed.get(canonical(text)) : undefined) ??
        flagCode(this.#classNames!, text) ??
        this.#alikeCode(text)
      if (code === undefined) return `one of the classes ${listed(this.#classNames!)}`
      this.#rowCodes!.push(code)
      return undefined
    }
    let code = this.#codes?.get(text)
    if (code === undefined) {
      if (text === '' || (!this.#isLiteral && /^[+-]?nan$/i.test(text))) return noLabel
      const value = this.#read(text)
      if (!this.#codes) {
        if (Number.isNaN(value)) return noNumber
        this.addNumber(value)
        return undefined
      }
      code = this.#codes.size
      if (code === mostClasses) return `one of at most ${mostClasses.toLocaleString('en')} classes`
      this.#codes.set(text, code)
      this.#texts.push(text)
      this.#numbers.push(value)
      if (Number.isNaN(value) || isPadded(text)) this.#areNumbers = false
    }
    this.#rowCodes!.push(code)
    if (this.#areNumbers && this.#numbers.length > distinctLimit) this.#becomeValues()
    return undefined
  }

  #alikeCode(text: string): number | undefined {
    this.#findAlike ??= alikeFinder(this.#mergesAlike ? this.#classNames! : [])
    return this.#findAlike(text)
  }

  /** The code of a target that `add` has accepted in exactly this spelling. It is valid for `addCodes` as long as `wantsText`. */
  codeOf(text: string): number | undefined {
    return (this.#fixed ?? this.#codes)?.get(text)
  }

  /** Adds several targets by their codes. */
  addCodes(codes: Int32Array): void {
    this.#rowCodes!.append(codes)
  }

  /** Adds a row without a target. Its class is −1, and its regression value is NaN. */
  addUnlabelled(): void {
    if (this.#rowCodes) this.#rowCodes.push(unlabelled)
    else this.#values.push(Number.NaN)
  }

  /** Adds the next regression target. */
  addNumber(value: number): void {
    this.#values.push(value)
  }

  /** Adds several regression targets. */
  addNumbers(values: ArrayLike<number>): void {
    this.#values.append(values)
  }

  /** Whether more rows cannot make the task a regression. */
  get hasClasses(): boolean {
    return this.wantsText && !this.#areNumbers
  }

  /** Ends a part of the rows without a decision. The target has values, given classes, or positions among the sorted `texts`. */
  finishPart(): { readonly target: Tensor<TargetDType>; readonly texts: readonly string[] } {
    const texts = this.#texts
    if (!this.#rowCodes || this.#fixed) return { target: (this.#rowCodes ?? this.#values).finish([]), texts }
    return { target: this.#renumbered(Int32Array.from(sorted(texts).numbers)), texts }
  }

  #renumbered(position: Int32Array): Tensor<'int32'> {
    return this.#rowCodes!.finish([], (codes) => {
      for (let row = 0; row < codes.length; row++) if (codes[row] !== unlabelled) codes[row] = position[codes[row]]
    })
  }

  #becomeValues(): void {
    for (const codes of storedValues(this.#rowCodes!.finish([])))
      for (const code of codes) this.#values.push(this.#numbers[code] ?? Number.NaN)
    this.#codes = undefined
    this.#rowCodes = undefined
  }

  /**
   * Returns the target of all rows, with the class names if the task is classification. `merged` lists the alike ones.
   * @param areGrades - Treat the numbers as regression values, even if they are a few distinct integers
   */
  finish(areGrades = false): { target: Tensor<TargetDType>; classes?: readonly string[]; merged?: string | undefined } {
    if (this.#fixed) return { target: this.#rowCodes!.finish([]), classes: this.#classNames! }
    const areFewAndWhole = !areGrades && this.#numbers.every(Number.isInteger) && new Set(this.#numbers).size <= autoClassLimit
    if (this.#codes && this.#areNumbers && !areFewAndWhole) this.#becomeValues()
    if (!this.#codes) return { target: this.#values.finish([]) }
    const found = this.#texts
    const arePlain = found.every(isPlain)
    const spelled = this.#isLiteral ? found : arePlain ? found.map(canonical) : withOneSpelling(found)
    const merged = this.#mergesAlike ? alikeText(spelled) : undefined
    const names = merged === undefined ? spelled : withFirstSpelling(spelled)
    const areNumbers = !this.#numbers.some(Number.isNaN)
    const classes = [...new Set(names)].sort()
    if (areNumbers) classes.sort((a, b) => this.#read(a) - this.#read(b))
    const rank = new Map(classes.map((name, position) => [name, position]))
    const position = Int32Array.from(names, (name) => rank.get(name)!)
    return { target: this.#renumbered(position), classes, merged }
  }
}

/** The class of `1` among `false` and `true`, or of `true` among `0` and `1`. */
function flagCode(classes: readonly string[], text: string): number | undefined {
  const flags = classes.map(flagOf)
  const code = flags.includes(undefined) ? -1 : flags.indexOf(flagOf(text))
  return code < 0 ? undefined : code
}

/** Whether a text is an integer with leading zeros, which indicates a code. */
function isPadded(text: string): boolean {
  return /^[+-]?0\d+$/.test(text)
}

/**
 * Whether a text is an integer that cannot be a code: it has no leading zeros, has a point if it has an exponent, and is exact in float64.
 */
function isPlain(text: string): boolean {
  return /^[+-]?((0|[1-9]\d*)(\.0*)?|\d\.\d*[eE][+-]?\d+)$/.test(text) && Number.isSafeInteger(Number(text))
}

/** Maps `+1`, `1.0` and `1` to the same class name. */
function canonical(text: string): string {
  const value = Number(text)
  return String(value === 0 ? 0 : value)
}
