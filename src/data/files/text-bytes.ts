import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { fileFault } from './file-fault.ts'
import { requireText } from './file-kinds.ts'

/**
 * Yields the content of a text file without its byte-order mark. UTF-16 and any given encoding are converted to UTF-8. Other bytes pass
 * unchanged, and {@link Letters} later decides between UTF-8 and Windows-1252. UTF-16 is detected by its mark or its zero bytes.
 * @param encoding - The encoding of the file, if it is known
 * @throws {DataError} if the file is not text; the message names the format
 */
export async function* textBytes(
  pieces: AsyncIterable<Uint8Array> & { readonly startsAtCut?: boolean },
  path: string,
  area: string,
  encoding?: string,
): AsyncGenerator<Uint8Array> {
  let decoder: TextDecoder | undefined
  let isFirst = true
  for await (const piece of pieces) {
    let bytes = piece
    if (isFirst) {
      isFirst = false
      const marked = pieces.startsAtCut ? undefined : markedEncoding(piece)
      const found = marked ?? encoding
      if (found !== undefined && found !== 'utf-8') decoder = decoderOf(found)
      else if (marked === 'utf-8' && startsWith(piece, [0xef, 0xbb, 0xbf])) bytes = piece.subarray(3)
      if (!decoder && !pieces.startsAtCut) requireText(area, path, bytes)
    }
    yield decoder ? Buffer.from(decoder.decode(bytes, { stream: true })) : bytes
  }
  const rest = decoder?.decode()
  if (rest) yield Buffer.from(rest)
}

function startsWith(bytes: Uint8Array, start: readonly number[]): boolean {
  return start.every((byte, i) => bytes[i] === byte)
}

/** Whether the bytes look like UTF-16, with or without a byte-order mark. */
export function isUtf16(head: Uint8Array): boolean {
  return markedEncoding(head)?.startsWith('utf-16') === true
}

/** The encoding that the byte-order mark declares, or that the zero bytes suggest. */
export function markedEncoding(head: Uint8Array): string | undefined {
  if (startsWith(head, [0xef, 0xbb, 0xbf])) return 'utf-8'
  if (startsWith(head, [0xff, 0xfe])) return 'utf-16le'
  if (startsWith(head, [0xfe, 0xff])) return 'utf-16be'
  // UTF-16 without a mark is recognisable, because every second byte of ASCII text is zero.
  const some = head.subarray(0, Math.min(64, head.length) & ~1)
  const zeros = [0, 0]
  for (let i = 0; i < some.length; i++) if (some[i] === 0) zeros[i % 2]++
  const half = some.length / 2
  if (half >= 2 && zeros[1] >= half * 0.8 && zeros[0] === 0) return 'utf-16le'
  if (half >= 2 && zeros[0] >= half * 0.8 && zeros[1] === 0) return 'utf-16be'
  return undefined
}

function decoderOf(encoding: string): TextDecoder {
  try {
    return new TextDecoder(encoding)
  } catch {
    const expected = 'utf-8, windows-1252, windows-1250, shift_jis or another name of the Encoding Standard'
    throw new ConfigError(faultText(`data: unknown encoding '${encoding}'`, expected, `'${encoding}'`, 'correct the option encoding'))
  }
}

const strict = new TextDecoder('utf-8', { fatal: true })
export const windows1252 = new TextDecoder('windows-1252')

/** Decodes bytes that are UTF-8 without control characters, because many programs store text as bytes. Other values are unchanged. */
export function textOfBytes(value: unknown): unknown {
  if (!(value instanceof Uint8Array) || value.some((byte) => byte < 32 && byte !== 9 && byte !== 10 && byte !== 13)) return value
  try {
    return strict.decode(value)
  } catch {
    return value
  }
}

/** Signs that a text is not Windows-1252: unassigned codes, or runs of non-ASCII letters that its languages do not have. */
const foreign = /[\u0080-\u009F]|[À-ÿ]{3}|[^\0-\x7F]{4}/

/**
 * Decodes bytes as UTF-8, or as Windows-1252 if they are not valid UTF-8. All texts of a file must have the same encoding.
 * The library chardet is made for prose: it takes a table of Russian names in Windows-1251 for Chinese, where this class asks the user.
 */
export class Letters {
  readonly path: string
  readonly #isKnown: boolean
  #isNearlyAscii: boolean | undefined
  #found: 'utf-8' | 'windows-1252' | undefined

  /** @param isKnown - Whether the caller named the encoding. If so, invalid UTF-8 is treated as a damaged character. */
  constructor(path: string, isKnown: boolean) {
    this.path = path
    this.#isKnown = isKnown
  }

  /** The detected encoding. It is undefined until the first non-ASCII character. */
  get encoding(): string | undefined {
    return this.#found
  }

  /** Sets the beginning of the file. If it is long and nearly all ASCII, a few damaged characters are no reason to refuse the file. */
  sample(head: Uint8Array): void {
    const some = head.subarray(0, 2 ** 15)
    let others = 0
    for (let at = 0; at < some.length; at++) others += some[at] >> 7
    this.#isNearlyAscii ??= some.length >= 4096 && others < some.length / 50
  }

  /** Takes over the encoding that another reader of the same file has detected. */
  adopt({ encoding }: Letters): void {
    this.#found ??= encoding as 'utf-8' | 'windows-1252' | undefined
  }

  /** @throws {DataError} if the bytes are in neither encoding, or in a different one than the earlier texts */
  decode(bytes: Uint8Array): string {
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8')
    const isUtf8 = !text.includes('\uFFFD') || Buffer.from(text).equals(bytes)
    if (this.#isKnown || (isUtf8 && text.length === bytes.length)) return text
    const found = isUtf8 ? 'utf-8' : 'windows-1252'
    const letters = isUtf8 ? text : windows1252.decode(bytes)
    if (found === (this.#found ?? found) && (isUtf8 || !foreign.test(letters))) {
      this.#found = found
      return letters
    }
    if (this.#isNearlyAscii) {
      this.#found = 'windows-1252'
      return letters
    }
    throw fileFault({
      area: 'csv',
      path: this.path,
      what: 'the encoding cannot be detected',
      expected: 'UTF-8, UTF-16 or Windows-1252 throughout',
      got: `'${letters.slice(0, 40)}'`,
      mend: "set the option encoding, such as 'windows-1250', or 'utf-8' if only some characters are damaged",
    })
  }
}
