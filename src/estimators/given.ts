import type { Spellings } from '../base/spellings.ts'

/** The options that a constructor accepts: `null` is scikit-learn's `None`, and `randomState` is an alias of `seed`. */
export type Given<Options extends object> = {
  readonly [Name in keyof Options]: Options[Name] | NoInfer<Spellings<Options[Name]>> | null
} & ('seed' extends keyof Options ? { readonly randomState?: number | null } : unknown)
