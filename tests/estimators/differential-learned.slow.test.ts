import { differ } from './differential.ts'

/** Gradients are rounded to integers, and scores to float32. */
const rounded = { tolerance: 1e-3 }

differ('learned', {
  'DecisionTreeClassifier importances': {},
  'DecisionTreeRegressor importances': {},
  'GradientBoostingClassifier importances': rounded,
  'GradientBoostingRegressor importances': rounded,
  'AdaBoostClassifier importances': {},
  'GradientBoostingRegressor losses': rounded,
  'ExtraTreesClassifier undrawn': {},
  'ExtraTreesRegressor undrawn': {},
  'RandomForestClassifier undrawn': {},
  'RandomForestRegressor undrawn': {},
  'GaussianNB means': {},
  'GaussianNB variances': {},
  'MultinomialNB columns': {},
  'MultinomialNB classes': {},
})
