import { differ } from './differential.ts'

const atBounds = 'all multipliers are at their bounds, so rounding decides the intercept of scikit-learn'

differ('svm', {
  SVC: {
    tolerance: 1e-4,
    except: { 1022: 'a sigmoid without a unique optimum', 1024: 'a sigmoid without a unique optimum', 1025: atBounds, 1027: atBounds },
  },
  SVR: { tolerance: 1e-4 },
  'SVC tolerance': { tolerance: 0.01 },
  'SVR tolerance': { tolerance: 0.01 },
})
