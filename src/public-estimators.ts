/** The entry `tutti/estimators`. It includes `permutationImportance`, which belongs to a higher layer than the estimators. */
export * from './estimators/index.ts'
export { type Importance, permutationImportance } from './estimators/explain/permutation-importance.ts'
export type { FitOptions, ImportanceOptions } from './public-options.ts'
