import { existsSync, readFileSync } from 'node:fs'
import { metadataKeys } from '../nn/onnx/metadata.ts'
import { decodeModel } from '../nn/onnx/proto.ts'
import { openSafetensors } from '../train/checkpoint/safetensors.ts'

/** Whether an ONNX file is an exported estimator. Some could be read as a network, too, but that would round float64 rows and take one input only. */
export function isEstimator(path: string): boolean {
  try {
    const { producerName, metadataProps } = decodeModel(readFileSync(path))
    return producerName === 'tutti' && !metadataProps?.some(({ key }) => key === metadataKeys.model)
  } catch {
    // The reader of networks reports what is wrong with the file.
    return false
  }
}

/** The call that reads a file which holds an estimator; undefined where it holds none. */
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
