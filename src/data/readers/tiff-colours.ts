/** sharp returns the YCbCr samples of a TIFF file as if they were RGB, unless they are subsampled or compressed as JPEG. */
import { fieldOf, isTiff } from './tiff-fields.ts'

const tag = { compression: 259, photometric: 262, coefficients: 529, subsampling: 530, reference: 532 } as const
const yCbCr = 6
const jpegCompressions = [6, 7]

/** Converts the decoded pixels of such a file to RGB, in place. Other files need no change. @see TIFF 6.0, section 21 */
export function correctTiffColours(file: Uint8Array, pixels: Uint8Array): void {
  if (!isTiff(file) || fieldOf(file, tag.photometric)[0] !== yCbCr) return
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
