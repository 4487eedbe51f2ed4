/** Chains computations that are synchronous for most estimators, and asynchronous for some. */
import { isThenable } from '../base/callbacks.ts'

/** A value, or a promise of it. */
export type Eventually<Value> = Value | Promise<Value>

/** `Value`, as a promise if `Like` is a promise. */
export type AsLateAs<Like, Value> = Like extends Promise<unknown> ? Promise<Value> : Value

/** Calls `next` with the value: at once, or when the promise is fulfilled. */
export function after<Value, Next>(value: Eventually<Value>, next: (value: Value) => Eventually<Next>): Eventually<Next> {
  return isThenable(value) ? Promise.resolve(value as Promise<Value>).then(next) : next(value)
}

/** Maps the items one after the other. The result is a promise only if `answer` returns one. */
export function inTurn<Item, Value>(items: readonly Item[], answer: (item: Item, at: number) => Eventually<Value>): Eventually<Value[]> {
  return items.reduce<Eventually<Value[]>>(
    (earlier, item, at) => after(earlier, (values) => after(answer(item, at), (value) => [...values, value])),
    [],
  )
}
