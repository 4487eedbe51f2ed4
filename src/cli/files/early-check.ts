import type { Dataset } from '../../data/dataset.ts'
import { MemoryError } from '../../errors.ts'

/** Plans a run on the first rows, and checks whether it would fit with `factor` times as many. @throws {MemoryError} if not */
export type RoomCheck = (sample: Dataset, factor: number) => Promise<void>

const sampleRows = 2000

/**
 * Rejects data that is too large before all of it is read.
 * @param countRows - Estimates the rows of all data; undefined skips the check
 * @throws {MemoryError} and nothing else, because other errors may be due to the sample. The real run reports those that are not.
 */
export async function checkEarly(
  countRows: () => Promise<number | undefined> | number | undefined,
  readFirst: (rows: number) => Promise<Dataset>,
  check: RoomCheck,
): Promise<void> {
  try {
    const rows = (await countRows()) ?? 0
    if (rows <= 10 * sampleRows) return
    const sample = await readFirst(sampleRows)
    await check(sample, rows / sample.rows)
  } catch (error) {
    if (error instanceof MemoryError) throw error
  }
}
