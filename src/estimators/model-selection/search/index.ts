/** Estimators that tune the options of another estimator by cross-validation. */
export type { Space } from '../../../systems/search/parts/space.ts'
export { searchHistory } from '../../../systems/search/parts/define-search.ts'
export type { CvResults } from './cv-results.ts'
export { GridSearchCV, type GridSearchOptions } from './grid-search-cv.ts'
export {
  HalvingGridSearchCV,
  type HalvingGridSearchOptions,
  HalvingRandomSearchCV,
  type HalvingRandomSearchOptions,
} from './halving-search-cv.ts'
export { loguniform, RandomizedSearchCV, type RandomizedSearchOptions, randint, uniform } from './randomized-search-cv.ts'
