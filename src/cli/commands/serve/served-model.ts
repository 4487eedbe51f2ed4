/** Opens any saved model for rows that come as JSON. */
import { setImmediate } from 'node:timers/promises'
import { ConfigError, DataError } from '../../../base/errors.ts'
import type { Dataset } from '../../../data/dataset.ts'
import type { ImageResize } from '../../../data/image-resize.ts'
import { findModelToUse, isPretrained } from '../../../engine/records/find-model.ts'
import type { Forecaster } from '../../../estimators/forecast/forecaster.ts'
import { openForecaster } from '../../../estimators/open-saved.ts'
import type { Output } from '../../terminal/output.ts'
import { type Predicting, refuseFlags } from '../predict/answering.ts'
import { openPredicting } from '../predict/open-model.ts'
import type { AnyRows } from '../predict/row-blocks.ts'
import { generationFlags } from '../predict/text-flags.ts'
import { UnseenWords } from '../predict/unseen-words.ts'
import { badRow, cellIn, isObject, numberIn, requireFewRows, tableReader, valuesIn } from './request-rows.ts'
import type { ServeFlags } from './serve.ts'

/** A column, or all numbers of a row if they have no names. */
export interface ServedInput {
  readonly name: string
  readonly isText: boolean
  readonly width: number
}

export interface Served extends AsyncDisposable {
  readonly name: string
  readonly inputs: readonly ServedInput[]
  /** A valid request, with made-up values. */
  readonly example: readonly unknown[]
  /** `notes` name the categories that did not occur in training. @throws {DataError} naming a bad row */
  answer(rows: readonly unknown[]): Promise<{ readonly predictions: readonly object[]; readonly notes: readonly string[] }>
}

export async function openServed(from: string, flags: ServeFlags, output: Output): Promise<Served> {
  const source = isPretrained(from) ? undefined : findModelToUse('serve', from)
  const forecaster = source === undefined ? undefined : await openForecaster('serve', source)
  const refuse = (names: readonly string[], kind: string): void => refuseFlags(flags, names, from, kind, 'another model')
  if (forecaster) {
    refuse(['top', 'values', 'probabilityOf', 'batchSize', 'imageSize', 'maxTokens', ...generationFlags], 'a model of single rows')
    return await servedForecaster(forecaster, flags)
  }
  refuse(['horizon', 'level'], 'a model of tutti fit --time')
  const model = await openPredicting(source ?? from, flags, output)
  if (!model.table.text) refuse(['maxTokens', ...generationFlags], 'a pretrained text model')
  if (!model.table.image) refuse(['imageSize'], 'a pretrained image model')
  return servedRows(model, formOf(model))
}

/** A model has one set of buffers, so its calls wait for each other. */
function inTurn(): <Result>(work: () => Promise<Result>) => Promise<Result> {
  let last: Promise<unknown> = Promise.resolve()
  return (work) => {
    const result = last.then(work)
    last = result.catch(() => {})
    return result
  }
}

/** How a model gets its rows. */
interface Form extends Pick<Served, 'inputs' | 'example'> {
  /** The number of rows that are converted at once. */
  readonly blockRows: number
  convert(rows: readonly unknown[], start: number): AnyRows['values'] | Promise<AnyRows['values']>
}

function formOf(model: Predicting): Form {
  const { text, image, preparation, columns } = model.table
  if (text) return textForm(text.column ?? 'text', text.end !== undefined)
  if (image) return imageForm(image)
  const fitted = preparation?.fitted
  const used = fitted && new Set(fitted.parts.flatMap((part) => part.columns))
  const all = fitted?.columns ?? columns
  if (!all) return numberForm(model)
  // Without names, the columns are matched by position, so none may be left out.
  const needed = all.filter((_, at) => !fitted?.isNamed || used!.has(at))
  return {
    inputs: needed.map(({ name, words, date }) => ({ name, isText: (words ?? date) !== undefined, width: 1 })),
    example: [Object.fromEntries(needed.map(({ name, words, date }) => [name, date ? exampleDate(date) : words ? (words[0] ?? '') : 0]))],
    blockRows: Math.min(1024, Math.ceil(2 ** 22 / model.input.width)),
    convert: tableReader(needed, fitted),
  }
}

const exampleDate = (order: string): string => (order === 'time' ? '12:00' : '2026-01-31')

/** A row is the text itself, or an object with the column of training. */
function textOf(given: unknown, name: string, row: number): string {
  const value = isObject(given) ? (given[name] ?? given['text']) : given
  if (typeof value === 'string') return value
  throw badRow(row, 'has no text', `a text, or an object with ${name}`, given)
}

function textForm(name: string, generates: boolean): Form {
  return {
    inputs: [{ name, isText: true, width: 1 }],
    example: ['a short text'],
    // The random numbers of a generated text depend on its place in the block.
    blockRows: generates ? 1 : 64,
    convert: (rows, start) => rows.map((row, at) => textOf(row, name, start + at)),
  }
}

/** A white pixel as PNG. */
const exampleImage = 'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGP4DwABAQEAsTj2FAAAAABJRU5ErkJggg=='

/** A row has the bytes of an image, or their base64. It is never the name of a file. */
function imageForm(resize: ImageResize): Form {
  return {
    inputs: [{ name: 'image', isText: true, width: 1 }],
    example: [exampleImage],
    blockRows: 1,
    async convert([given], row) {
      const { resizedPixels } = await import('../../../data/readers/image-file.ts')
      const bytes = given instanceof Buffer ? given : Buffer.from(textOf(given, 'image', row).replace(/^data:[^,]{0,99},/, ''), 'base64')
      const { data } = await resizedPixels(`row ${row}`, resize, bytes)
      return Float32Array.from(data, (byte) => byte / 255)
    },
  }
}

function numberForm({ input: { name, width, dtype, acceptsMissing } }: Predicting): Form {
  return {
    inputs: [{ name, isText: false, width }],
    example: [Array.from({ length: width }, () => 0)],
    blockRows: Math.min(256, Math.ceil(2 ** 22 / width)),
    convert(rows, start) {
      const values = new (dtype === 'float64' ? Float64Array : Float32Array)(rows.length * width)
      for (const [at, given] of rows.entries()) {
        const list = isObject(given) ? given[name] : given
        const numbers = Array.isArray(list) ? list.flat(3).map((value) => numberIn(value, start + at)) : [numberIn(list, start + at)]
        if (numbers.length !== width) throw badRow(start + at, 'has the wrong length', `a list of ${width} numbers`, numbers)
        if (!acceptsMissing && numbers.includes(Number.NaN)) throw badRow(start + at, 'has a missing value', 'only numbers', null)
        values.set(numbers, at * width)
      }
      return values
    },
  }
}

/** The answer to one request has at most this many numbers or classes. */
const mostAnswers = 2 ** 23

function servedRows(model: Predicting, form: Form): Served {
  const { preparation } = model.table
  const queue = inTurn()
  return {
    name: model.name,
    inputs: form.inputs,
    example: form.example,
    async answer(rows) {
      if (rows.length === 0) throw new DataError('serve: there are no rows — expected at least one (GET / shows an example)')
      requireFewRows(rows.length)
      const unseen = preparation && model.knowsWords !== false ? new UnseenWords(preparation.fitted, model.partlyListed) : undefined
      const predictions: object[] = []
      for (let start = 0; start < rows.length; start += form.blockRows) {
        // Other requests get their turn between the blocks of a large one.
        if (start > 0) await setImmediate()
        const block = rows.slice(start, start + form.blockRows)
        const values = await form.convert(block, start)
        const answers = await queue(() => model.answer(values, block.length))
        const size = rows.length * (Object.values(answers[0]!).find(Array.isArray)?.length ?? 1)
        if (size > mostAnswers)
          throw new ConfigError(`serve: the answer is too large — expected at most ${mostAnswers} values (send fewer rows)`)
        predictions.push(...answers)
        unseen?.add(values as Dataset)
      }
      return { predictions, notes: unseen?.note === undefined ? [] : [unseen.note] }
    },
    [Symbol.asyncDispose]: () => model[Symbol.asyncDispose](),
  }
}

/** The rows of a request are the values since the fit. Without any, the forecast continues the saved series. */
async function servedForecaster(model: Forecaster, { horizon, level }: ServeFlags): Promise<Served> {
  const { fromRecords } = await import('../../../data/convert/from-records.ts')
  const { by, time, target, textKeys, dates, timeline } = model.setup
  const names = [...by, time, target]
  const reading = { target, task: 'regression', dtype: 'float64', categorical: [...textKeys] } as const
  await model.continued({ horizon, level })
  const queue = inTurn()
  return {
    name: 'Forecaster',
    inputs: names.map((name) => ({ name, isText: textKeys.includes(name) || (name === time && timeline.unit !== 'number'), width: 1 })),
    example: [],
    async answer(rows) {
      requireFewRows(rows.length)
      const notes: string[] = []
      const records = rows.map((given, row) =>
        Object.fromEntries(valuesIn(given, names, row).map((value, at) => [names[at]!, cellIn(value, { name: names[at]! }, row)])),
      )
      const history =
        rows.length > 0 ? fromRecords(records, { ...reading, ...((dates === 'day' || dates === 'month') && { dates }) }) : undefined
      const future = await queue(() => {
        model.onNote = (text) => void notes.push(text)
        return model.continued({ history, horizon, level })
      })
      return { predictions: model.rowsOf(future), notes }
    },
    [Symbol.asyncDispose]: () => model.close(),
  }
}
