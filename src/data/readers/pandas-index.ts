import type { Assumption } from '../assumption.ts'
import type { TableOptions } from './table-options.ts'

/**
 * The columns that pandas wrote as the index of its frame, except those that an option names.
 * @param note - The entry `pandas` of the file's metadata
 */
export function indexNames(note: string | undefined, { target, categorical, numeric = [], text = [] }: TableOptions): readonly unknown[] {
  if (note === undefined) return []
  const named = [target, ...(typeof categorical === 'object' ? categorical : []), ...numeric, ...text]
  return ((JSON.parse(note) as { index_columns?: unknown[] }).index_columns ?? []).filter((name) => !named.includes(name as string))
}

/** A note for each index column that the file contains. */
export function indexNote(names: readonly string[], index: readonly unknown[]): Assumption[] {
  return names
    .filter((name) => index.includes(name))
    .map((name) => ({ kind: 'index', text: `${name} was left out: it is the index of the frame` }))
}
