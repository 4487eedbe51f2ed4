/** The options with which XLA compiles. They are a few bytes of protobuf, so this file writes them itself. */
import type { Field } from './pjrt.ts'

/** Without this, XLA would undo the rounding that lets it store activations as bfloat16. */
const everywhere = { xla_allow_excess_precision: false }

/** A step is one CUDA graph, even with convolutions and recurrent layers. */
const inGraphs = 'FUSION,CUBLAS,CUBLASLT,CUDNN,CUSTOM_CALL,DYNAMIC_SLICE_FUSION,CONVOLUTION,WHILE'

/** Two threads on one GPU have failed while cuDNN recorded a graph, probably because they share its handle. */
const onSharedGpus = { xla_gpu_enable_command_buffer: inGraphs.replace('CUDNN,', '') }

const onGpus = {
  xla_gpu_enable_command_buffer: inGraphs,
  xla_gpu_command_buffer_unroll_loops: true,
  xla_gpu_enable_dynamic_slice_fusion: false,
  xla_disable_hlo_passes: 'dynamic-slice-annotator',
  // Timing Triton's kernels beside those of cuBLAS would take most of the compiling.
  xla_gpu_enable_triton_gemm: false,
  // Joining the weights of products with the same input would copy them, and their results, in every step.
  xla_gpu_dot_merger_threshold_mb: 0,
  // All versions of the plugin then call cuDNN's own convolutions.
  xla_gpu_experimental_enable_conv_fusion: false,
}

type Flag = string | number | boolean
export type XlaFlag = readonly [name: string, value: Flag]

/** The flags that tutti sets. The user overrules one by naming it in `XLA_FLAGS`. */
export function xlaFlags(isCuda: boolean, isShared = false): XlaFlag[] {
  const given = process.env['XLA_FLAGS']?.match(/(?<=--)\w+/g)
  return Object.entries({ ...everywhere, ...(isCuda && onGpus), ...(isCuda && isShared && onSharedGpus) }).filter(
    ([name]) => !given?.includes(name),
  )
}

const varint = (value: number): number[] => (value < 128 ? [value] : [128 + (value % 128), ...varint(value >> 7)])
const number = (field: number, value: number): number[] => [8 * field, ...varint(value)]
const nested = (field: number, bytes: readonly number[]): number[] => [8 * field + 2, ...varint(bytes.length), ...bytes]
const text = (field: number, value: string): number[] => nested(field, [...Buffer.from(value)])
const flag = (value: Flag): number[] =>
  typeof value === 'string' ? text(1, value) : number(typeof value === 'number' ? 3 : 2, Number(value))

/** A CompileOptionsProto for one replica and one partition, and its length. */
export function compileOptions(id: number, hardwareId: number, given: readonly XlaFlag[]): Field[] {
  const assignment = [...number(1, 1), ...number(2, 1), ...nested(3, nested(1, varint(id)))]
  const build = [...number(1, hardwareId), ...number(4, 1), ...number(5, 1), ...nested(9, assignment)]
  const flags = given.flatMap(([name, value]) => nested(7, [...text(1, name), ...nested(2, flag(value))]))
  const bytes = Uint8Array.from([...nested(3, build), ...flags])
  return [bytes, bytes.length]
}
