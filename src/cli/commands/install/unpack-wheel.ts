import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type Content, memberContent } from '../../../data/files/content.ts'
import { openFileBytes } from '../../../data/files/file-bytes.ts'
import { directoryOf } from '../../../data/files/zip-entries.ts'
import type { Wheel } from '../../../nn/runtime/device/cuda-release.ts'
import { isProgram } from './installation.ts'

const pieceBytes = 2 ** 22
/** The directory of a wheel is within this many bytes of its end. */
const tailBytes = 2 ** 20

/** Writes the needed files of a verified wheel to the disk. @param onBytes - Gets the size of each piece */
export async function unpackWheel(path: string, { files }: Wheel, folder: string, onBytes: (count: number) => void, signal: AbortSignal) {
  await using archive = await openFileBytes(path, { signal })
  const from = Math.max(0, archive.byteLength - tailBytes)
  const entries = directoryOf(new Uint8Array(await archive.slice(from)), from) ?? []
  for (const entry of entries.filter(({ name }) => Object.hasOwn(files, name))) {
    await using content = await memberContent(archive, entry, path, { signal })
    const target = join(folder, entry.name)
    await mkdir(dirname(target), { recursive: true })
    await writeFile(target, piecesOf(content, onBytes), { mode: isProgram(entry.name) ? 0o777 : 0o666, flush: true })
  }
}

async function* piecesOf(content: Content, onBytes: (count: number) => void): AsyncGenerator<Uint8Array> {
  const piece = new Uint8Array(pieceBytes)
  for (let at = 0; ; at += pieceBytes) {
    const count = await content.read(piece, at)
    if (count === 0) return
    onBytes(count)
    yield piece.subarray(0, count)
  }
}
