/**
 * The protobuf classes of ONNX. By `require`: for an `import` Node looks through all of the package's 330 kB for names, in every thread that starts.
 * @packageDocumentation
 */
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import type { onnx as messages } from 'onnx-proto'
import { vendored } from '../memory/vendored-packages.ts'

const copy = vendored('onnx-proto/index.cjs')

// A clone has no copy before its first build.
export const { onnx } = createRequire(import.meta.url)(existsSync(copy) ? copy : 'onnx-proto') as typeof import('onnx-proto')
export type { messages }
