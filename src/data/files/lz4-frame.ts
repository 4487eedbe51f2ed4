import type { U8 } from '../../base/memory/dtype.ts'

/**
 * Decompresses an LZ4 frame, whose blocks may refer to earlier blocks.
 * @see Y. Collet, LZ4 Frame Format Description 1.6
 */
export function decompressLz4Frame(frame: Uint8Array, length: number): U8 {
  const view = new DataView(frame.buffer, frame.byteOffset, frame.length)
  const output = new Uint8Array(length)
  const flags = frame[4]
  const hasChecksums = (flags & 16) !== 0
  let at = 7 + (flags & 8 ? 8 : 0) + (flags & 1 ? 4 : 0)
  let into = 0
  for (let size = view.getUint32(at, true); size !== 0; size = view.getUint32(at, true)) {
    at += 4
    const bytes = size & 0x7fff_ffff
    const block = frame.subarray(at, at + bytes)
    if (size >>> 31 === 0) into = decompressBlock(block, output, into)
    else {
      output.set(block, into)
      into += bytes
    }
    at += bytes + (hasChecksums ? 4 : 0)
  }
  return output
}

/** Decompresses a single LZ4 block without a frame. */
export function decompressLz4Block(block: Uint8Array, length: number): U8 {
  const output = new Uint8Array(length)
  decompressBlock(block, output, 0)
  return output
}

/** A block alternates between literal bytes and copies of earlier output. Returns the end position in `output`. */
function decompressBlock(block: Uint8Array, output: Uint8Array, start: number): number {
  let into = start
  let at = 0
  const longer = (length: number): number => {
    let whole = length
    for (let more = length === 15 ? 255 : 0; more === 255; whole += more) more = block[at++]
    return whole
  }
  while (at < block.length) {
    const token = block[at++]
    const literals = longer(token >> 4)
    output.set(block.subarray(at, at + literals), into)
    at += literals
    into += literals
    if (at >= block.length) break
    const distance = block[at] | (block[at + 1] << 8)
    at += 2
    const end = into + longer(token & 15) + 4
    if (end > output.length || distance > into) throw new RangeError('a damaged LZ4 block')
    for (; into < end; into++) output[into] = output[into - distance]
  }
  return into
}
