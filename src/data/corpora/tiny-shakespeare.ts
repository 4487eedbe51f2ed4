import { ConfigError } from '../../base/errors.ts'
import { u } from '../../base/rng.ts'
import type { Dataset } from '../dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type Corpus, nextTokenRows, wholeOption } from './corpus.ts'
import { readBytes } from './read-content.ts'

const windowStream = 6
const defaultRows = 32_000

/**
 * A character-level text dataset. Ids follow the order of the character codes. A row is a window of W characters, and its target is that
 * window shifted by one character.
 *
 * The training rows are random, overlapping windows of the first 90% of the text. With B windows per draw, row t·B + q starts at ⌊(n −
 * W)·u(seed, 6, t, q)⌋, and training visits the rows in this order. The test rows are consecutive windows of the last 10%.
 * @see A. Karpathy, The unreasonable effectiveness of recurrent neural networks, 2015
 */
export const tinyShakespeare: Corpus = {
  options: ['rows', 'window', 'streams', 'seed'],
  async read(name, [path], options, context) {
    const width = wholeOption(name, 'window', options.window ?? 64, 1)
    const streams = wholeOption(name, 'streams', options.streams ?? 32, 1)
    const seed = wholeOption(name, 'seed', options.seed ?? 1, 0)
    const rows = wholeOption(name, 'rows', options.rows ?? defaultRows, 1)
    const bytes = await readBytes(path, context)
    const codes = [...new Set(bytes)].sort((a, b) => a - b)
    const idOfCode = new Int32Array(256)
    for (const [id, code] of codes.entries()) idOfCode[code] = id
    const text = Int32Array.from(bytes, (code) => idOfCode[code])
    const end = Math.floor(0.9 * text.length)
    const characters = codes.map((code) => String.fromCharCode(code))
    const evaluation = text.subarray(end)
    const following = Math.floor((evaluation.length - 1) / width)
    if (following === 0)
      throw new ConfigError(faultText(`${name}: the windows are too wide`, `below ${evaluation.length}`, width, 'use a smaller window'))
    const windows = (title: string, count: number, startOf: (row: number) => number): Dataset =>
      nextTokenRows(title, [count, width], (row) => text.subarray(startOf(row)).subarray(0, width + 1), characters, { kind: 'sequential' })
    const drawn = (row: number): number => Math.floor((end - width) * u(seed, windowStream, Math.floor(row / streams), row % streams))
    return { train: windows(name, rows, drawn), test: windows(`${name} test`, following, (row) => end + row * width) }
  },
}
