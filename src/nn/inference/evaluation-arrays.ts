import { arrayConstructor, type F32, type NumericArray } from '../../base/memory/dtype.ts'
import { parameterPrefix } from '../graph/graph.ts'
import type { Executable } from '../runtime/executable.ts'

/** The arrays to bind a compiled `evaluationGraph` to: the given parameter values, and zeros for all other inputs and outputs. */
export function evaluationArrays(executable: Executable, values: Readonly<Record<string, Float32Array>>): Record<string, NumericArray> {
  return Object.fromEntries(
    [...executable.inputs, ...executable.outputs].map(({ name, dtype, length }) => [
      name,
      name.startsWith(parameterPrefix) ? (values[name.slice(parameterPrefix.length)] as F32) : new (arrayConstructor(dtype))(length),
    ]),
  )
}
