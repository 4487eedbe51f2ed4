/** @see RFC 1952 */
import { constants, crc32, deflateRawSync } from 'node:zlib'
import type { Encoder, Piece } from './encoder.ts'

/** The header of a member without a name and a time. */
const header = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3)

/** Compresses each piece separately. All pieces share one gzip member, because some programs read only the first member of a file. */
export function gzipEncoder(inner: Encoder): Encoder {
  const start = [header]
  let [checksum, sizeBytes] = [0, 0]
  function count({ bytes, unpacked }: Piece): Uint8Array {
    // A CRC is linear, so the checksum of two joined texts follows from their own checksums.
    const zeros = new Uint8Array(unpacked!.sizeBytes)
    if (zeros.length > 0) checksum = (crc32(zeros, checksum) ^ crc32(zeros) ^ unpacked!.checksum) >>> 0
    sizeBytes += zeros.length
    return bytes
  }
  return {
    encode(blocks) {
      const piece = inner.encode(blocks)
      return { ...piece, ...packed(piece.bytes) }
    },
    before(piece) {
      const front = count(packed(Buffer.from(inner.before(piece))))
      count(piece)
      return Buffer.concat([...start.splice(0), front])
    },
    end(note) {
      const last = count(packed(Buffer.from(inner.end(note))))
      return Buffer.concat([...start, last, deflateRawSync(''), new Uint8Array(Uint32Array.of(checksum, sizeBytes).buffer)])
    },
  }
}

function packed(content: Uint8Array): Piece {
  const bytes = content.length === 0 ? content : deflateRawSync(content, { level: 4, finishFlush: constants.Z_SYNC_FLUSH })
  return { bytes, unpacked: { sizeBytes: content.length, checksum: crc32(content) } }
}
