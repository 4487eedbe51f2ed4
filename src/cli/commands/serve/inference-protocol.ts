/**
 * The REST form of the Open Inference Protocol. Each column is one input. Inputs may be binary, as in Triton, and answers are JSON.
 * @see https://github.com/kserve/open-inference-protocol
 */
import { randomUUID } from 'node:crypto'
import { DataError } from '../../../base/errors.ts'
import { packageVersion } from '../../../base/files/versions.ts'
import { brief, faultText, listed } from '../../../base/text/fault-text.ts'
import type { Action, Routes } from './http-server.ts'
import { isObject, parseBody, requireFewRows } from './request-rows.ts'
import type { RequestForm } from './request-form.ts'

/** Answers the rows of one request. */
export type AnswerRows = (
  rows: readonly unknown[],
  signal?: AbortSignal,
) => Promise<{ readonly predictions: readonly object[]; readonly notes: readonly string[] }>

/** @param sample - A prediction, which shows the outputs of the model */
export function inferenceRoutes(form: RequestForm, answer: AnswerRows, name: string, sample: object | undefined): Routes {
  const metadata = {
    name,
    versions: ['1'],
    platform: 'tutti',
    inputs: form.inputs.map((input) => ({ name: input.name, datatype: input.isText ? 'BYTES' : 'FP64', shape: [-1, input.width] })),
    outputs: (sample ? outputsOf([sample]) : []).map(({ data: _, shape, ...output }) => ({ ...output, shape: [-1, shape[1]] })),
  }
  const infer: Action = async (body, headers, signal) => {
    const end = Number(headers['inference-header-content-length'] ?? body.length)
    const request = parseBody(body.subarray(0, end))
    if (!isObject(request) || !Array.isArray(request['inputs'])) throw fault('the request cannot be read', 'an object with inputs', 'none')
    const { predictions, notes } = await answer(rowsOf(request['inputs'], body.subarray(end), form), signal)
    const id = typeof request['id'] === 'string' ? request['id'] : randomUUID()
    const parameters = notes.length > 0 ? { notes: notes.join('; ') } : undefined
    return { model_name: name, model_version: '1', id, parameters, outputs: chosen(outputsOf(predictions), request['outputs']) }
  }
  const facts: Record<string, object> = {
    'GET /v2': { name: 'tutti', version: packageVersion(), extensions: [] },
    'GET /v2/health/live': { live: true },
    'GET /v2/health/ready': { ready: true },
  }
  const actions: Record<string, Action> = {}
  for (const path of [`/v2/models/${name}`, `/v2/models/${name}/versions/1`]) {
    facts[`GET ${path}`] = metadata
    facts[`GET ${path}/ready`] = { name, ready: true }
    actions[`POST ${path}/infer`] = infer
  }
  return { facts, actions }
}

const fault = (what: string, expected: string | number, got: string | number): DataError =>
  new DataError(faultText(`serve: ${what}`, expected, got, 'GET /v2/models/NAME lists the inputs and outputs'))

/** A request may have this many inputs that the model does not use. */
const spareInputs = 1000

/** One input with several values in a row may stand for all columns, in their order. */
function rowsOf(inputs: readonly unknown[], binary: Buffer, form: RequestForm): unknown[] {
  const { takesFiles = false } = form
  const most = form.inputs.length + spareInputs
  if (inputs.length > most) throw fault('there are too many inputs', `at most ${most}`, inputs.length)
  const isText = (name: string): boolean => form.inputs.some((input) => input.isText && input.name === name)
  let rest = binary
  const columns = inputs.map((input) => {
    const { name, shape, datatype, data, parameters } = isObject(input) ? input : ({} as Record<string, unknown>)
    if (typeof name !== 'string' || !Array.isArray(shape) || !shape.every((extent) => Number.isInteger(extent) && extent >= 0))
      throw fault('an input cannot be read', 'a name, and a shape without negative numbers', 'something else')
    const [rows = 1, length] = [shape[0] as number, shape.reduce((product: number, extent: number) => product * extent, 1)]
    requireFewRows(rows)
    const size = isObject(parameters) ? parameters['binary_data_size'] : undefined
    const isBinary = typeof size === 'number' && size >= 0 && size <= rest.length
    const values = isBinary
      ? decode(rest.subarray(0, size), String(datatype), takesFiles, isText(name))
      : [data].flat(shape.length > 8 ? 1 : shape.length + 1)
    if (isBinary) rest = rest.subarray(size)
    if ((!isBinary && data === undefined) || values.length !== length || (length === 0 && rows > 0))
      throw fault(`the input ${brief(name)} does not fit its shape`, `${length} values`, isBinary || data ? values.length : 'no data')
    const width = length / rows
    return { name, rows, at: (row: number) => (width === 1 ? values[row] : values.slice(row * width, (row + 1) * width)) }
  })
  const [first, ...others] = columns
  const other = others.find(({ rows }) => rows !== first!.rows)
  if (other) throw fault(`the input ${brief(other.name)} has another number of rows`, first!.rows, other.rows)
  const isWhole = others.length === 0 && (form.inputs.length === 1 || Array.isArray(first?.at(0)))
  const rowAt = (row: number): unknown => {
    if (!isWhole) return Object.fromEntries(columns.map(({ name, at }) => [name, at(row)]))
    return takesFiles ? first!.at(row) : form.inputs.length === 1 ? { [form.inputs[0]!.name]: first!.at(row) } : first!.at(row)
  }
  return Array.from({ length: first?.rows ?? 0 }, (_, row) => rowAt(row))
}

const mostValues = 2 ** 22

const arrayTypes = {
  FP16: Float16Array,
  ...{ FP32: Float32Array, FP64: Float64Array, INT8: Int8Array, INT16: Int16Array, INT32: Int32Array, INT64: BigInt64Array },
  ...{ BOOL: Uint8Array, UINT8: Uint8Array, UINT16: Uint16Array, UINT32: Uint32Array, UINT64: BigUint64Array },
}

function decode(bytes: Buffer, datatype: string, keepsBytes: boolean, areCategories: boolean): unknown[] {
  if (datatype === 'BYTES') {
    const texts: unknown[] = []
    // Each text has its length in front, in four bytes.
    for (let at = 0, end = 0; at < bytes.length; at = end) {
      end = at + 4 + (at + 4 <= bytes.length ? bytes.readUInt32LE(at) : 0)
      if (end > bytes.length) throw fault('a binary text is incomplete', `${end} bytes`, bytes.length)
      texts.push(keepsBytes ? bytes.subarray(at + 4, end) : bytes.toString('utf8', at + 4, end))
    }
    return texts
  }
  if (!Object.hasOwn(arrayTypes, datatype)) throw fault('unknown datatype', `BYTES, ${Object.keys(arrayTypes).join(', ')}`, brief(datatype))
  const Type = arrayTypes[datatype as keyof typeof arrayTypes]
  if (bytes.length > mostValues * Type.BYTES_PER_ELEMENT) throw fault('an input is too large', `at most ${mostValues} values`, 'more')
  const values = new Type(Uint8Array.from(bytes).buffer, 0, Math.floor(bytes.length / Type.BYTES_PER_ELEMENT))
  if (values instanceof Float16Array) return areCategories ? Array.from(values, shortestOfHalf) : [...values]
  return Array.from(values as Iterable<number | bigint>, (value) => (datatype === 'BOOL' ? value !== 0 : numberOf(value)))
}

/** The shortest number that rounds to this float16, so that 0.09998 finds the category `0.1`. */
function shortestOfHalf(value: number): number {
  if (Number.isInteger(value)) return value
  return [1, 2, 3, 4].map((digits) => Number(value.toPrecision(digits))).find((short) => Math.f16round(short) === value) ?? value
}

/** A long integer is an id, which must keep its digits. */
const numberOf = (value: number | bigint): number | string =>
  typeof value === 'bigint' && !Number.isSafeInteger(Number(value)) ? String(value) : Number(value)

interface OutputTensor {
  readonly name: string
  readonly datatype: string
  readonly shape: readonly [number, number]
  readonly data: readonly unknown[]
}

/** Each field of a prediction is one output. `classes` gives `class` and `probability`, and the `group` of a forecast gives its columns. */
function outputsOf(predictions: readonly object[]): OutputTensor[] {
  const columns = new Map<string, unknown[]>()
  function add(name: string, value: unknown): void {
    if (Array.isArray(value)) for (const each of value) add(name, each)
    else if (isObject(value)) for (const [key, each] of Object.entries(value)) add(key, each)
    else if (columns.has(name)) columns.get(name)!.push(value)
    else columns.set(name, [value])
  }
  // The rows of an output have one length, so boxes and masks become JSON.
  for (const [name, value] of predictions.flatMap(Object.entries))
    add(name, name === 'boxes' || name === 'mask' ? JSON.stringify(value) : value)
  return Array.from(columns, ([name, data]) => {
    const datatype = data.some((value) => typeof value === 'string') ? 'BYTES' : 'FP64'
    return { name, datatype, shape: [predictions.length, data.length / predictions.length], data }
  })
}

function chosen(outputs: readonly OutputTensor[], wanted: unknown): readonly OutputTensor[] {
  if (!Array.isArray(wanted) || wanted.length === 0) return outputs
  return [...new Set(wanted.map((each) => (isObject(each) ? each['name'] : undefined)))].map((name) => {
    const found = outputs.find((output) => output.name === name)
    if (found) return found
    throw fault('unknown output', listed(outputs.map((output) => output.name)), typeof name === 'string' ? brief(name) : 'no name')
  })
}
