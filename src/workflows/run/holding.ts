import type { RecipeOptions } from './recipe.ts'

/** The options that decide which rows are held out. */
export const holdingOf = (options: RecipeOptions) => ({
  ...options,
  isPrivate: options.system?.isPrivate?.(options.systemOptions ?? {}) === true,
})
