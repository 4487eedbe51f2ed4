/** A camera stores a portrait photo on its side. Some tools label the stored pixels, and others the photo as a viewer shows it. */
import type { Extent } from '../inputs/input-kind.ts'

/** Whether labels of this size belong to the stored pixels. If the sizes cannot tell, they belong to the upright photo. */
export function liesOnSide(labelled: Pick<Extent, 'width' | 'height'>, { width, height, orientation }: Extent): boolean {
  return orientation >= 5 && (labelled.width - labelled.height) * (width - height) < 0
}

/** The axes of the upright photo that are reversed. The EXIF orientations 5 to 8 first swap x and y. */
export const reversedAxes = ({ orientation }: Extent) => ({ x: [2, 3, 6, 7].includes(orientation), y: [3, 4, 7, 8].includes(orientation) })
