/** Estimates what the automatic preprocessing makes of a table, before the search starts. */
import { DataError } from '../../base/errors.ts'
import type { Dataset } from '../../data/dataset.ts'
import { automaticPreparation, type Embedded, type ModelInput } from '../../data/preprocessing/automatic.ts'
import { tableOf } from '../../data/preprocessing/table.ts'
import { sparseOf, widthOf } from '../../data/sparse.ts'
import { evenSample, rowsAtHand } from '../trust/sample.ts'
import type { ColumnLayout } from './families.ts'
import type { RowSize } from './fit-costs.ts'

/** The prepared rows of a table. Without `sizes`, they are as large as the raw ones. */
export interface PreparedSize extends Pick<ColumnLayout, 'derived'> {
  readonly sizes?: Readonly<Record<ModelInput, RowSize>>
}

const sampledRows = 200

/** All rows decide the steps, but only a sample passes through them. @throws {DataError} if no column is left */
export function preparedSize(data: Dataset, embedded: Embedded | undefined): PreparedSize {
  const forTrees = automaticPreparation(data, 'codes and gaps', embedded)
  if (forTrees.transformers.every(([, steps, columns]) => steps === 'drop' || columns.length === 0))
    throw new DataError(`autofit: ${data.name} has no column to learn from — expected at least one that is not an id`)
  if (!data.categories && !data.dates && !data.declared) return {}
  const sample = evenSample(rowsAtHand(data), sampledRows)
  const known = new Map()
  const prepared = (input: ModelInput): Dataset => automaticPreparation(data, input, embedded).fitSharing(sample, known)
  try {
    const all = [forTrees.fitSharing(sample, known), prepared('scaled'), prepared('sparse')]
    const texts = forTrees.fitted.parts.flatMap(({ steps, columns }) => (steps[0]?.rule.kind === 'StringEncoder' ? columns : []))
    const characters = texts.reduce((sum, at) => sum + meanLength(sample, at), 0)
    const [codes, scaled, sparse] = all.map((rows) => ({ ...rowSize(rows), characters }))
    // A kernel does best if each column of categories counts as about five numbers.
    const variance = totalVariance(all[1]) + 4.5 * (all[0].declared ?? []).filter((type) => type === 'categorical').length
    const mayBeLean = texts.length > 0 && forTrees.fitted.parts.some(({ columns }) => columns.some((at) => !texts.includes(at)))
    return {
      derived: { width: codes.width, variance, mayBeLean },
      sizes: { 'codes and gaps': codes, 'lean codes': codes, codes, scaled, shares: scaled, sparse, 'sparse shares': sparse },
    }
  } catch (error) {
    // The sample may lack the few values of a column.
    if (error instanceof DataError) return {}
    throw error
  }
}

/** The size of one row of a sample in memory. */
export function rowSize(sample: Dataset): RowSize {
  const [width, sparse] = [widthOf(sample), sparseOf(sample.features)]
  return { width, filled: sparse ? sparse.values.length / sample.rows : width }
}

function meanLength(sample: Dataset, at: number): number {
  const { columns, rows, read } = tableOf(sample)
  return read(at, 0, rows).reduce((sum, code) => sum + (columns[at].words?.[code]?.length ?? 0), 0) / rows
}

function totalVariance(sample: Dataset): number {
  const { columns, rows, read } = tableOf(sample)
  return columns.reduce((total, _, at) => {
    const values = read(at, 0, rows)
    const mean = values.reduce((sum, value) => sum + value, 0) / rows
    return total + values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / rows
  }, 0)
}
