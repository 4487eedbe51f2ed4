/** The contract of options: each one changes the result, or is rejected. An option without a case fails the test. */
import { isDeepStrictEqual } from 'node:util'
import { expect } from 'vitest'

export type Options = Readonly<Record<string, unknown>>

/** Returns plain data that is equal in each call with the same options. Leave out times, and anything that only repeats the options. */
export type Result = (options: Options) => unknown

/** The way to try one option. */
export interface OptionCase {
  readonly value: unknown
  /** Other options, without which this one has no effect. Both calls get them. */
  readonly with?: Options
  /** The error, if the value must be rejected. */
  readonly rejected?: RegExp | string
  /** The reason why the result must stay the same, such as `only changes the speed`. */
  readonly same?: string
  /** Takes the place of the subject's `result`, if the option needs other rows or shows elsewhere. */
  readonly result?: Result
}

/** An estimator, a search, a reader or any other call with options. */
export interface Subject {
  readonly result: Result
  /** All of its options (default: those that `result` lists when it rejects an unknown one). */
  readonly names?: readonly string[]
  /** One or more cases for each option. */
  readonly cases: Readonly<Record<string, OptionCase | readonly OptionCase[]>>
}

/** The options that a call accepts, from its error for an unknown one. */
export async function acceptedOptions(call: Result): Promise<string[]> {
  const outcome = await outcomeOf(call, { unknownOption: 1 })
  const list = outcome instanceof Error ? /no option unknownOption — expected (.*?) \(/.exec(outcome.message)?.[1] : undefined
  if (list === undefined)
    throw new Error(`an unknown option is not rejected by name, got ${outcome instanceof Error ? outcome : 'a result'}`)
  return list === 'none' ? [] : list.split(', ')
}

/**
 * Tries all cases, and reports all faults together.
 * @example
 * ```ts
 * it('Ridge', () => expectOptionsMatter({ result: async (options) => (await new Ridge(options).fit(x, y)).coef_, cases: { alpha: { value: 9 } } }))
 * ```
 */
export async function expectOptionsMatter({ result, names, cases }: Subject): Promise<void> {
  const all = names ?? (await acceptedOptions(result))
  const faults = [
    ...all.filter((name) => !Object.hasOwn(cases, name)).map((name) => `${name} has no case`),
    ...Object.keys(cases).flatMap((name) => (all.includes(name) ? [] : [`${name} has a case, but is not an option`])),
  ]
  const plain = await outcomeOf(result, {})
  // Otherwise every option would seem to change the result.
  if (!isDeepStrictEqual(await outcomeOf(result, {}), plain)) faults.push('two calls with the same options give different results')
  for (const [name, some] of Object.entries(cases))
    for (const each of [some].flat()) {
      const call = each.result ?? result
      const without = () => (each.with || each.result ? outcomeOf(call, each.with ?? {}) : plain)
      const fault = await faultOf(each, await outcomeOf(call, { ...each.with, [name]: each.value }), without)
      if (fault) faults.push(`${name} ${fault}`)
    }
  expect(faults).toEqual([])
}

async function faultOf({ rejected, same }: OptionCase, outcome: unknown, without: () => unknown): Promise<string | undefined> {
  if (outcome instanceof Error) {
    const isExpected = typeof rejected === 'string' ? outcome.message.includes(rejected) : rejected?.test(outcome.message)
    return isExpected ? undefined : `fails: ${outcome.message}`
  }
  if (rejected !== undefined) return 'is not rejected'
  const before = await without()
  if (before instanceof Error) return `cannot be compared, because the call without it fails: ${before.message}`
  if (isDeepStrictEqual(outcome, before)) return same === undefined ? 'is ignored' : undefined
  return same === undefined ? undefined : `changes the result, although it ${same}`
}

async function outcomeOf(call: Result, options: Options): Promise<unknown> {
  try {
    return await call(options)
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error))
  }
}
