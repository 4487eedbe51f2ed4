/** The simple fields of requests and rules, with their limits. */
import * as v from 'valibot'

export const most = { columns: 10_000, categories: 250, classes: 100, features: 100_000, steps: 10_000_000 } as const

export const text = (length: number) => v.pipe(v.string(), v.maxLength(length))
export const list = <Item extends v.GenericSchema>(item: Item, length: number) => v.pipe(v.array(item), v.maxLength(length))
export const count = v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(2 ** 31 - 1))
export const label = text(200)
export const finite = v.pipe(v.number(), v.finite())
export const positive = v.pipe(finite, v.gtValue(0))
export const steps = v.pipe(count, v.maxValue(most.steps))
export const plain = v.union([v.number(), v.nan(), v.boolean(), text(40), v.null()])

export const numbers = v.union([v.instance(Int32Array), v.instance(Float32Array), v.instance(Float64Array)])
export const tensors = v.record(label, v.strictObject({ shape: list(count, 8), values: v.union([numbers, v.instance(Uint8Array)]) }))
