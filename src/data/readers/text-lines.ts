import { mostRowBytes } from '../../base/files/limits.ts'
import { excerpt, fileFault, rowTooLong } from '../files/file-fault.ts'

/** Consecutive lines, without their line ends. */
export interface LineBlock {
  /** 1-based number of `lines[0]`. */
  readonly first: number
  readonly lines: readonly string[]
}

/**
 * Yields the lines of a UTF-8 text in blocks, one per piece of bytes, because one object per line would cost more than parsing it. Lines
 * may end with LF or CR LF. A byte-order mark is dropped.
 * @throws {DataError} if the bytes are not UTF-8, or a line is too long
 */
export async function* textLines(
  bytes: AsyncIterable<Uint8Array>,
  path: string,
  mostBytes = mostRowBytes,
  firstLine = 1,
): AsyncGenerator<LineBlock> {
  const decoder = new TextDecoder('utf-8', { fatal: true })
  const decode = (piece?: Uint8Array): string => {
    try {
      return decoder.decode(piece, { stream: piece !== undefined })
    } catch (error) {
      const text = Buffer.from(piece ?? []).toString()
      const broken = text.indexOf('\uFFFD')
      const [line, got] = [first + text.slice(0, broken).split('\n').length - 1, excerpt(text.slice(Math.max(0, broken - 12), broken + 12))]
      const what = 'the text has the wrong encoding'
      throw fileFault({ area: 'data', path, line, what, expected: 'UTF-8', got, mend: 'save it as UTF-8' }, error)
    }
  }
  let rest = ''
  let first = firstLine
  for await (const piece of bytes) {
    const lines = decode(piece).split('\n')
    if (rest.length + lines[0].length > mostBytes) throw rowTooLong('data', path, first, mostBytes)
    lines[0] = rest + lines[0]
    rest = lines.pop()!
    if (lines.length === 0) continue
    yield { first, lines: withoutReturns(lines) }
    first += lines.length
  }
  rest += decode()
  if (rest !== '') yield { first, lines: withoutReturns([rest]) }
}

function withoutReturns(lines: string[]): string[] {
  for (let i = 0; i < lines.length; i++) {
    const line = lines[i]
    if (line.charCodeAt(line.length - 1) === 13) lines[i] = line.slice(0, -1)
  }
  return lines
}
