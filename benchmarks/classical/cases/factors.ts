import type { Family } from '../case.ts'

/** Both sides run the same number of passes on implicit feedback. The baseline's `alpha` equals 1 + tutti's `confidence`. */
const als = (passes: number) => ({
  estimator: 'ALS',
  options: { factors: 32, regularization: 0.1, implicit: true, confidence: 40, maxIter: passes },
  peers: { implicit: { make: 'als', options: { factors: 32, regularization: 0.1, alpha: 41, iterations: passes } } },
})

export const factors: Family = {
  name: 'factors',
  install: 'pip install implicit==0.7.3',
  cases: [
    { title: 'alternating least squares, films of MovieLens', rows: 'movielens, taken or not', ...als(15) },
    // One pass over this many ratings takes several seconds.
    { title: 'three passes of alternating least squares, 10 M ratings', rows: 'taken or not, 10 M', ...als(3) },
  ],
}
