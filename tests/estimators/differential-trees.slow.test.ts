import { differ } from './differential.ts'

/** A forest that samples neither rows nor columns. */
const whole = { nEstimators: 3, bootstrap: false, maxFeatures: 1 }
/** Gradients are rounded to integers, and scores to float32. */
const rounded = { tolerance: 1e-3 }

differ('trees', {
  DecisionTreeClassifier: {},
  DecisionTreeRegressor: {},
  HistGradientBoostingClassifier: rounded,
  HistGradientBoostingRegressor: { ...rounded, except: { 4016: 'a step ends at the value of a row, up to rounding' } },
  RandomForestClassifier: { options: whole },
  RandomForestRegressor: { options: whole },
  GradientBoostingClassifier: rounded,
  GradientBoostingRegressor: rounded,
  AdaBoostClassifier: {
    except: {
      9006: 'two splits are equally good',
      9010: 'weights differ so much that rounding decides',
      9020: 'weights differ so much that rounding decides',
    },
  },
  'DecisionTreeRegressor amounts': {},
  'HistGradientBoostingRegressor amounts': rounded,
  'GradientBoostingClassifier exponential': rounded,
})
