import { differ } from './differential.ts'

differ('linear', {
  LinearRegression: {},
  Ridge: {},
  Lasso: {},
  ElasticNet: {},
  LogisticRegression: {},
  LinearSVC: {},
  LinearSVR: {},
  SGDClassifier: {},
  SGDRegressor: {},
  'LinearRegression alpha': {},
  'LogisticRegression penalties': {},
  'LogisticRegression none': {},
  'LinearSVC hinge': {},
  'LinearSVC l1': {},
  'LinearSVR squares': {},
  'SGDClassifier losses': {},
  'SGDRegressor losses': {},
  'SGDClassifier stopping': {},
  'SGDRegressor stopping': {},
  'SGDRegressor optimal': {},
})
