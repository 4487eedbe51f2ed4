import { metadataKeys } from '../onnx/metadata.ts'
import { decodeFile } from '../pretrained/onnx-file/decode-file.ts'
import { openSafetensors } from '../../base/files/safetensors.ts'

/** Whether an ONNX file is an exported estimator. Some could also be read as a network, but a network rounds float64 and has one input. */
export function isEstimator(path: string): boolean {
  try {
    const { producerName, metadataProps } = decodeFile(path, 'head')
    return producerName === 'tutti' && !metadataProps?.some(({ key }) => key === metadataKeys.model)
  } catch {
    // The network reader reports later why the file is invalid.
    return false
  }
}

/** The value of `estimator` in the metadata of a model that `stream` has learned. */
export const streamModelKind = 'StreamModel'

/** Whether a file contains an estimator or the model of a stream, in either format. */
export function containsEstimator(path: string): boolean {
  try {
    using file = openSafetensors(path)
    return file.metadata['estimator'] !== undefined
  } catch {
    return isEstimator(path)
  }
}
