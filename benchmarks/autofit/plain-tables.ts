import { type Dataset, data } from 'tutti'
import { findData } from './mixed-tables.ts'
import { datasetIds } from '../../src/data/registry/registry.ts'

const listed = [
  ...['iris', 'wine', 'sonar', 'ionosphere', 'breast-cancer', 'banknote', 'pendigits', 'covtype', 'adult', 'a9a'],
  ...['housing', 'winequality-red', 'winequality-white', 'abalone', 'yearprediction'],
]

/** The bank marketing table of Moro et al. (UCI, CC BY 4.0) is not in the registry, so it is measured only if it is in `TUTTI_DATA`. */
const bank = findData('bank-marketing/bank-full.csv.gz')

export const plainIds: readonly string[] = [...listed, ...(bank ? ['bank-marketing'] : [])]

/** @param id - One of {@link plainIds}, or a file whose last column is the target */
export function loadTable(id: string): Promise<Dataset> {
  const known = datasetIds.find((each) => each === id)
  return known ? data.load(known) : data.readFile(id === 'bank-marketing' && bank ? bank : id)
}
