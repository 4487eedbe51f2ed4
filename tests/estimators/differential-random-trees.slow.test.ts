import { differ } from './differential.ts'

differ('random-trees', {
  ExtraTreesClassifier: {},
  ExtraTreesRegressor: {},
  RandomForestClassifier: {},
  RandomForestRegressor: {},
  DecisionTreeClassifier: { runs: 12 },
  DecisionTreeRegressor: { runs: 12 },
  AdaBoostRegressor: { except: { 7009: 'columns split the rows equally well, and scikit-learn chooses one at random' } },
  IsolationForest: { except: { 8006: 'the rows are equal, and their scores are 0 up to rounding' } },
})
