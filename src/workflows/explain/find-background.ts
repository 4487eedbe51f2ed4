/** Finds the rows that explanations compare with. */
import { basename, dirname } from 'node:path'
import { type Background, searchedRows, withRareRows } from '../../estimators/explain/rare-rows.ts'
import type { Dataset } from '../../data/dataset.ts'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { take } from '../../data/rows/take.ts'
import { ConfigError } from '../../base/errors.ts'
import { alignRows, joinAligned } from '../../estimators/explain/aligned-rows.ts'
import { backgroundSize, readWithRareRows } from '../../estimators/explain/background.ts'
import { knownColumns } from '../../estimators/explain/model-inputs.ts'
import { inputType } from '../../nn/model.ts'
import { rng } from '../../base/rng.ts'
import type { Reading } from './explaining.ts'
import { readBlocks } from './read-blocks.ts'
import { elementCount } from '../../nn/graph/graph.ts'

/** The explained file is its own background only if it has at least this many rows. */
const fewestRows = 20

/**
 * Returns the first that exists: a sample of `--background`, the made-up rows in the run folder, a black image, or a sample of the explained file.
 * @throws {ConfigError} if there is none
 */
export async function findBackground(reading: Reading, file: string | undefined): Promise<Background> {
  const { source, flags, output, opened } = reading
  if (flags.background !== undefined) return sampleOfFile({ ...reading, flags: { ...flags, keep: undefined } }, flags.background)
  const saved = /^(model|best)\.(onnx|safetensors)$/.test(basename(source)) ? readWithRareRows(dirname(source)) : undefined
  if (saved) return saved
  const shape = opened.kind === 'network' ? inputType(Object.values(opened.model.model.inputs)[0]!).shape : []
  if (file !== undefined && shape.length > 1) {
    const width = elementCount(shape)
    output.note('the rows are compared with an input of zeros (to compare with real rows, use --background)')
    return { sample: fromArrays({ features: new Float32Array(width), shape: [1, width] }), rare: [] }
  }
  const own = file === undefined ? undefined : await sampleOfFile(reading, file)
  if (own && own.sample.rows >= fewestRows) {
    output.note(`the model has no sample of its training rows, so the rows are compared with ${own.sample.rows} rows of ${basename(file!)}`)
    return own
  }
  throw new ConfigError(
    'explain: the model has no sample of its training rows — expected rows to compare with (add --background with the training file)',
  )
}

/** Draws rows from a file of any size: each row gets a random key, and the rows with the lowest keys stay. */
async function sampleOfFile(reading: Reading, file: string): Promise<Background> {
  const random = rng(1)
  let sets: Dataset[] = []
  let keys: number[] = []
  let highestKey = 1
  const keepLowest = (count: number): Dataset => {
    highestKey = Float64Array.from(keys).sort()[count - 1] ?? highestKey
    const places = [...keys.keys()].filter((row) => keys[row]! <= highestKey)
    const kept = take(joinAligned(align(sets)), places)
    ;[sets, keys] = [[kept], places.map((row) => keys[row]!)]
    return kept
  }
  const align = (some: readonly Dataset[]): Dataset[] => alignRows('explain', some, knownColumns(reading.opened.model))
  for await (const block of readBlocks(reading, file)) {
    const drawn = Array.from({ length: block.rows }, () => random.uniform())
    const places = [...drawn.keys()].filter((row) => drawn[row]! <= highestKey)
    if (places.length > 0) sets.push(...align([take(block, places)]))
    for (const row of places) keys.push(drawn[row]!)
    if (keys.length > 2 * searchedRows(block)) keepLowest(searchedRows(block))
  }
  const pool = keepLowest(searchedRows(sets[0]!))
  return withRareRows(keepLowest(backgroundSize), pool)
}
