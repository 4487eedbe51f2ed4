import { ColumnTransformer, OneHotEncoder, SimpleImputer, StandardScaler } from '../../dist/estimators/index.js'
import { differ } from './differential.ts'

const words = ['the', 'cat', 'Cat', 'sat', 'on', 'a', 'mat', 'Größe', 'x_1', '42', 'dog', 'DOG']
/** Cell 0 becomes a missing value. */
const ofWords = { rowOf: (cells: readonly number[]) => cells.map((cell) => (cell > 0 ? words[cell]! : null)) }

const constant = 'scikit-learn treats a column with a range of 1e-30 as constant'

differ('preparation', {
  StandardScaler: {},
  MinMaxScaler: { except: { 2001: constant, 2005: constant, 2015: constant, 2024: constant } },
  SimpleImputer: {},
  KBinsDiscretizer: {},
  OneHotEncoder: {},
  OrdinalEncoder: {},
  'KBinsDiscretizer columns': {},
  'SimpleImputer gaps': { rowOf: (cells) => cells.map((cell) => (cell === 0 ? null : cell)) },
  'OneHotEncoder numbers': {},
  'OneHotEncoder words': ofWords,
  'OrdinalEncoder words': ofWords,
  TfidfVectorizer: { rowOf: (cells) => cells.map((cell) => words[cell]!).join(' ') },
  ColumnTransformer: {
    make: (options) =>
      new ColumnTransformer(
        [
          ['numbers', [new SimpleImputer({ strategy: 'median' }), new StandardScaler()], [1, 0]],
          ['codes', new OneHotEncoder({ maxCategories: 3 }), [2]],
          ['none', 'drop', [3]],
          ['same', 'passthrough', [-1]],
        ],
        options,
      ),
  },
})
