import type { Tensor, TargetDType } from '../dataset.ts'
import { storedValues } from '../disk/blocks.ts'
import { RowWriter } from '../disk/row-writer.ts'
import { listed } from '../fault-text.ts'
import { spellingsOf } from '../spellings.ts'
import { numberOf } from './number-text.ts'
import type { ReadOptions } from './reader.ts'

const autoClassLimit = 20
const distinctLimit = 1000
/** More different labels are ids, which would fill the heap. */
const mostClasses = 2_000_000

/** What {@link LabelColumn.add} expected where there is none. */
export const noLabel = 'a label'

/**
 * Labels become class numbers or values; decides between the two when it has seen them all. Where all are plain numbers, `+1`, `1.0` and `1` are one class;
 * names are kept letter for letter: `01` is not `1`, and `5E1` not `50`.
 */
export class LabelColumn {
  readonly #task: 'auto' | 'classification' | 'regression'
  readonly #fixed: ReadonlyMap<string, number> | undefined
  readonly #classNames: readonly string[] | undefined
  readonly #read: (text: string) => number
  /** By label as it is written, in order of appearance; undefined when they can only be values. */
  #codes: Map<string, number> | undefined = new Map()
  #rowCodes: RowWriter<'int32'> | undefined = new RowWriter('int32', 1024, 'target')
  /** By code. */
  readonly #numbers: number[] = []
  /** Whether they can be values: all are numbers, and none is a code with zeros in front. */
  #areNumbers: boolean
  /** Once they can only be values. */
  readonly #values: RowWriter<'float64'>
  #rows = 0

  /**
   * @param read - The number that a label stands for, NaN where it is none.
   * @param expectedRows - Room is made for them; memory is used as they come.
   */
  constructor(options: Pick<ReadOptions, 'task' | 'classes'>, read: (text: string) => number = numberOf, expectedRows = 1024) {
    this.#values = new RowWriter('float64', expectedRows, 'target')
    this.#classNames = options.classes
    this.#read = read
    this.#task = options.classes ? 'classification' : (options.task ?? 'auto')
    if (options.classes) {
      const names = options.classes.map((name) => name.normalize('NFC'))
      // What a number or a truth is called in another file does not matter.
      const others = names.every(isPlain) ? (name: string) => [canonical(name)] : spellingsOf
      const spellings = names.flatMap((name, code) => others(name).map((spelling) => [spelling, code] as const))
      this.#fixed = new Map([...spellings, ...names.map((name, code) => [name, code] as const)])
    }
    if (this.#task === 'regression') {
      this.#codes = undefined
      this.#rowCodes = undefined
    }
    this.#areNumbers = this.#task === 'auto'
  }

  get rows(): number {
    return this.#rows
  }

  /** Whether labels have to come as they are written: numbers will do once they can only be values. */
  get wantsText(): boolean {
    return this.#codes !== undefined
  }

  /** Takes the next label; returns `undefined`, or what was expected when it cannot be used. */
  add(text: string): string | undefined {
    if (this.#fixed) {
      const code = this.#fixed.get(text) ?? (isPlain(text) ? this.#fixed.get(canonical(text)) : undefined)
      if (code === undefined) return `one of the classes ${listed(this.#classNames!)}`
      this.#rowCodes!.push(code)
      this.#rows++
      return undefined
    }
    let code = this.#codes?.get(text)
    if (code === undefined) {
      if (text === '' || /^[+-]?nan$/i.test(text)) return noLabel
      const value = this.#read(text)
      if (!this.#codes) {
        if (Number.isNaN(value)) return 'a finite number as label'
        this.addNumber(value)
        return undefined
      }
      code = this.#codes.size
      if (code === mostClasses) return `one of at most ${mostClasses.toLocaleString('en')} classes`
      this.#codes.set(text, code)
      this.#numbers.push(value)
      if (Number.isNaN(value) || isPadded(text)) this.#areNumbers = false
    }
    this.#rowCodes!.push(code)
    this.#rows++
    if (this.#areNumbers && this.#numbers.length > distinctLimit) this.#becomeValues()
    return undefined
  }

  /** Takes the next label of those that are values. */
  addNumber(value: number): void {
    this.#values.push(value)
    this.#rows++
  }

  /** Takes the next labels, all of them values. */
  addNumbers(values: ArrayLike<number>): void {
    this.#values.append(values)
    this.#rows += values.length
  }

  #becomeValues(): void {
    for (const codes of storedValues(this.#rowCodes!.finish([]))) for (const code of codes) this.#values.push(this.#numbers[code])
    this.#codes = undefined
    this.#rowCodes = undefined
  }

  /**
   * The target of all rows, and the class names when it is one of class numbers.
   * @param areGrades - Whether numbers are values though they are few and whole.
   */
  finish(dtype: 'float32' | 'float64', areGrades = false): { target: Tensor<TargetDType>; classes?: readonly string[] } {
    if (this.#fixed) return { target: this.#rowCodes!.finish([]), classes: this.#classNames! }
    const areFewAndWhole = !areGrades && this.#numbers.every(Number.isInteger) && new Set(this.#numbers).size <= autoClassLimit
    if (this.#codes && this.#areNumbers && !areFewAndWhole) this.#becomeValues()
    if (!this.#codes) {
      const exact = this.#values.finish([])
      if (dtype === 'float64') return { target: exact }
      const rounded = new RowWriter(dtype, this.#rows, 'target')
      for (const values of storedValues(exact)) rounded.append(values)
      return { target: rounded.finish([]) }
    }
    const found = [...this.#codes.keys()]
    const arePlain = found.every(isPlain)
    const names = arePlain ? found.map(canonical) : found
    const areNumbers = !this.#numbers.some(Number.isNaN)
    const classes = [...new Set(names)].sort()
    if (areNumbers) classes.sort((a, b) => this.#read(a) - this.#read(b))
    const rank = new Map(classes.map((name, position) => [name, position]))
    const position = Int32Array.from(names, (name) => rank.get(name)!)
    const target = this.#rowCodes!.finish([], (codes) => {
      for (let row = 0; row < codes.length; row++) codes[row] = position[codes[row]]
    })
    return { target, classes }
  }
}

/** A whole number with zeros in front: a code. */
function isPadded(text: string): boolean {
  return /^[+-]?0\d+$/.test(text)
}

/** A whole number that nobody takes for a code: without zeros in front, with a point where it has an exponent, and not so long that it would be rounded. */
function isPlain(text: string): boolean {
  return /^[+-]?((0|[1-9]\d*)(\.0*)?|\d\.\d*[eE][+-]?\d+)$/.test(text) && Number.isSafeInteger(Number(text))
}

/** `+1`, `1.0` and `1` are one class. */
function canonical(text: string): string {
  const value = Number(text)
  return String(value === 0 ? 0 : value)
}
