/** sharp returns the YCbCr samples of a TIFF file as if they were RGB, unless they are subsampled or compressed as JPEG. */
const tag = { compression: 259, photometric: 262, coefficients: 529, subsampling: 530, reference: 532 } as const
const yCbCr = 6
const jpegCompressions = [6, 7]

/** The bytes of the field types SHORT, LONG and RATIONAL. */
const typeBytes: Readonly<Record<number, number>> = { 3: 2, 4: 4, 5: 8 }

/** Converts the decoded pixels of such a file to RGB, in place. Other files need no change. @see TIFF 6.0, section 21 */
export function correctTiffColours(file: Uint8Array, pixels: Uint8Array): void {
  const isTiff = file[0] === file[1] && 'IM'.includes(String.fromCharCode(file[0]))
  if (!isTiff || fieldOf(file, tag.photometric)[0] !== yCbCr) return
  const [across = 2, down = 2] = fieldOf(file, tag.subsampling)
  if (across * down > 1 || jpegCompressions.includes(fieldOf(file, tag.compression)[0])) return
  const [ofRed = 0.299, ofGreen = 0.587, ofBlue = 0.114] = fieldOf(file, tag.coefficients)
  const [black = 0, white = 255, noBlue = 128, fullBlue = 255, noRed = 128, fullRed = 255] = fieldOf(file, tag.reference)
  const colours = new Uint8ClampedArray(pixels.buffer, pixels.byteOffset, pixels.length)
  for (let at = 0; at < pixels.length; at += 3) {
    const luma = (255 * (pixels[at] - black)) / (white - black)
    const blue = luma + (254 * (1 - ofBlue) * (pixels[at + 1] - noBlue)) / (fullBlue - noBlue)
    const red = luma + (254 * (1 - ofRed) * (pixels[at + 2] - noRed)) / (fullRed - noRed)
    colours[at] = red
    colours[at + 1] = (luma - ofRed * red - ofBlue * blue) / ofGreen
    colours[at + 2] = blue
  }
}

/** Up to six numbers of a field of the first image. The list is empty if the field is absent. */
function fieldOf(file: Uint8Array, wanted: number): number[] {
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
    return Array.from({ length: Math.min(count, 6) }, (_, k) => numberAt(start + k * bytes))
  }
  return []
}
