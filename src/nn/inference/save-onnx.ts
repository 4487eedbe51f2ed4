import { basename } from 'node:path'
import { withChecksum } from '../../base/files/onnx-checksum.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { maximumOnnxBytes } from '../../base/files/onnx.ts'
import type { Model } from '../model.ts'
import { encodeOnnx, type ExportOptions } from '../onnx/write.ts'

/**
 * Writes the file of `exportOnnx` straight from the arrays of the parameters, without a copy. If the file would be too large for ONNX, the
 * weights go to `<path>.data`, as external data that other runtimes read too.
 * @returns the number of bytes written
 */
export function saveOnnx(
  path: string,
  model: Model,
  values: Readonly<Record<string, Float32Array>>,
  options: ExportOptions = {},
  mostBytes = maximumOnnxBytes,
): number {
  const sizeOf = (parts: readonly Uint8Array[]): number => parts.reduce((sum, { length }) => sum + length, 0)
  const whole = encodeOnnx(model, values, options)
  const { parts, external } = sizeOf(whole.parts) <= mostBytes ? whole : encodeOnnx(model, values, options, `${basename(path)}.data`)
  if (external.length > 0) replaceFile(`${path}.data`, external)
  const file = withChecksum(parts, external)
  replaceFile(path, file)
  return sizeOf(file) + sizeOf(external)
}
