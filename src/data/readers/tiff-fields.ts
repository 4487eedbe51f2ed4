/** The fields of a TIFF file that sharp does not report. */

/** The bytes of the field types SHORT, LONG and RATIONAL. */
const typeBytes: Readonly<Record<number, number>> = { 3: 2, 4: 4, 5: 8 }

export const isTiff = (file: Uint8Array): boolean => file[0] === file[1] && 'IM'.includes(String.fromCharCode(file[0]))

/** Up to six numbers of a field of the first image. The list is empty if the field is absent. */
export const fieldOf = (file: Uint8Array, wanted: number): number[] => entriesOf(file, wanted).map(({ value }) => value)

/** A copy of the file, in which the numbers of a field of the type SHORT have another value. */
export function withField(file: Uint8Array, wanted: number, value: number): Uint8Array {
  const copy = new Uint8Array(file)
  for (const { at } of entriesOf(file, wanted)) new DataView(copy.buffer).setUint16(at, value, String.fromCharCode(file[0]) === 'I')
  return copy
}

function entriesOf(file: Uint8Array, wanted: number): { at: number; value: number }[] {
  const view = new DataView(file.buffer, file.byteOffset, file.length)
  const isLittle = String.fromCharCode(file[0]) === 'I'
  const integer = (at: number, bytes: number): number =>
    bytes === 2 ? view.getUint16(at, isLittle) : bytes === 4 ? view.getUint32(at, isLittle) : Number(view.getBigUint64(at, isLittle))
  const isBigTiff = integer(2, 2) === 43
  const [word, countBytes] = isBigTiff ? [8, 8] : [4, 2]
  const directory = integer(word, word)
  for (let i = 0; i < integer(directory, countBytes); i++) {
    const entry = directory + countBytes + i * (4 + 2 * word)
    const bytes = typeBytes[integer(entry + 2, 2)]
    if (integer(entry, 2) !== wanted || !bytes) continue
    const count = integer(entry + 4, word)
    const start = count * bytes <= word ? entry + 4 + word : integer(entry + 4 + word, word)
    const numberAt = (at: number): number => (bytes === 8 ? integer(at, 4) / integer(at + 4, 4) : integer(at, bytes))
    return Array.from({ length: Math.min(count, 6) }, (_, k) => ({ at: start + k * bytes, value: numberAt(start + k * bytes) }))
  }
  return []
}
