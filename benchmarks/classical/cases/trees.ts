import type { Case, Family } from '../case.ts'

/** All libraries use the same rounds, leaves and learning rate, without early stopping. */
const rounds = { maxIter: 100, earlyStopping: false }
const boosted = {
  estimator: 'HistGradientBoostingClassifier',
  options: rounds,
  peers: { 'scikit-learn': { make: 'hist_boosting' }, LightGBM: { make: 'lightgbm' }, XGBoost: { make: 'xgboost' } },
} as const
const forest = (trees: number) => ({
  estimator: 'RandomForestClassifier',
  options: { nEstimators: trees },
  peers: { 'scikit-learn': { make: 'forest', options: { n_estimators: trees } } },
})

const sets = [
  ['covtype', 'covtype'],
  ['adult', 'adult'],
  ['1 M × 50', 'classes, 1 M × 50'],
] as const

export const trees: Family = {
  name: 'trees',
  install: 'pip install scikit-learn==1.9.1 lightgbm==4.7.0 xgboost==3.1.2',
  cases: [
    { title: 'forest of 100 trees, covtype', rows: 'covtype', ...forest(100) },
    { title: 'forest of 100 trees, adult', rows: 'adult', ...forest(100) },
    // One tree on this many rows takes half a minute.
    { title: 'forest of 4 trees, 1 M × 50', rows: 'classes, 1 M × 50', ...forest(4) },
    ...sets.map(([name, rows]): Case => ({ title: `100 rounds of boosting, ${name}`, rows, ...boosted })),
    {
      title: 'AdaBoost, pendigits',
      rows: 'pendigits',
      estimator: 'AdaBoostClassifier',
      peers: { 'scikit-learn': { make: 'ada_boost' } },
      threads: [1],
    },
  ],
}
