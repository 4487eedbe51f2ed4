/** Transcripts, masks and boxes, from generated files to the saved model. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { writePhotos, writeRecordings } from '../../tests/media/made-up.ts'
import { compare } from './compare.ts'
import { oneCore, pyTorch } from './sides.ts'
import { onlyNumbers } from './tables.ts'

export { threads } from './compare.ts'
export { versions } from './python.ts'

export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const [recordings, photos, epochs] = context.quick ? [40, 20, 1] : [2000, 500, 12]
  const path = mkdtempSync(join(tmpdir(), 'tutti-files-'))
  const files = { ...onlyNumbers, path, target: '', epochs }
  const baselines = [pyTorch, oneCore]
  try {
    writeRecordings(path, recordings, { mostWords: 5, rate: 16_000 })
    yield* compare(context, { ...files, name: 'recordings', rows: recordings }, { speech: baselines })
    await writePhotos(path, photos, [480, 320])
    yield* compare(context, { ...files, name: 'photos', rows: photos }, { masks: baselines, boxes: baselines })
  } finally {
    rmSync(path, { recursive: true, force: true })
  }
}
