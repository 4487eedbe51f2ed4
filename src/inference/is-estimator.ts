import { existsSync, readFileSync } from 'node:fs'
import { metadataKeys } from '../nn/onnx/metadata.ts'
import { decodeModel } from '../nn/onnx/proto.ts'
import { openSafetensors } from '../train/checkpoint/safetensors.ts'

/** Whether an ONNX file is an exported estimator. Some could also be read as a network, but a network rounds float64 and has one input. */
export function isEstimator(path: string): boolean {
  try {
    const { producerName, metadataProps } = decodeModel(readFileSync(path))
    return producerName === 'tutti' && !metadataProps?.some(({ key }) => key === metadataKeys.model)
  } catch {
    // The network reader reports later why the file is invalid.
    return false
  }
}

/** The code that loads an estimator from this file, for error messages. Undefined if the file contains no estimator. */
export function estimatorCall(path: string): string | undefined {
  if (!existsSync(path)) return undefined
  if (isEstimator(path)) return `OnnxModel.read('${path}')`
  try {
    using file = openSafetensors(path)
    return 'estimator' in file.metadata ? `loadEstimator('${path}')` : undefined
  } catch {
    return undefined
  }
}
