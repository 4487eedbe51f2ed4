import { differ } from './differential.ts'

differ('decomposition', {
  PCA: {
    except: {
      1004: 'two elements of a component are equally large, so its sign is arbitrary',
      1005: 'whitens a direction without variance',
      1002: 'whitens a column of 1e-30, whose variance scikit-learn treats as 0',
      1025: 'as before',
      1012: 'scikit-learn loses the digits of other columns beside one of 1e30',
    },
  },
  IncrementalPCA: {},
  TruncatedSVD: { except: { 3000: 'ARPACK of scipy cannot compute all components' } },
  'PCA randomized': {},
  'PCA few of many': { tolerance: 0.03 },
  'TruncatedSVD randomized': {},
  'PCA back': {},
  'IncrementalPCA back': {},
  'TruncatedSVD back': {},
})
