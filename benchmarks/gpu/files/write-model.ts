/** Writes the folder of a model with random weights, which both tutti and transformers load. */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ModelConfig, type Shapes, shapesOf } from './model-configs.ts'
import { below, type Rng } from './random.ts'
import { tokenizerConfig, tokenizerJson } from './words.ts'

/** Drawing a billion values would take too long, so the weights repeat this many. It is a prime, so no two rows of a weight are equal. */
const poolLength = 1_048_573
const deviation = 0.02

export function writeModel(folder: string, config: ModelConfig, rng: Rng): void {
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'config.json'), JSON.stringify(config))
  writeFileSync(join(folder, 'tokenizer.json'), JSON.stringify(tokenizerJson(config.vocab_size)))
  writeFileSync(join(folder, 'tokenizer_config.json'), JSON.stringify(tokenizerConfig))
  writeWeights(join(folder, 'model.safetensors'), shapesOf(config), config.dtype === 'bfloat16', rng)
}

const lengthOf = (shape: readonly number[]): number => shape.reduce((product, extent) => product * extent, 1)

/** Matrices are random, biases are 0, and the gains of norms are 1. */
function writeWeights(file: string, shapes: Shapes, isBfloat16: boolean, rng: Rng): void {
  const stored = (values: Float32Array) => (isBfloat16 ? Uint16Array.from(new Uint32Array(values.buffer), (bits) => bits >>> 16) : values)
  const pool = stored(Float32Array.from({ length: poolLength }, () => deviation * Math.sqrt(12) * (rng() - 0.5)))
  const append = (part: ArrayBufferView): void => appendFileSync(file, new Uint8Array(part.buffer, part.byteOffset, part.byteLength))
  writeFileSync(file, headerOf(shapes, isBfloat16))
  for (const [name, shape] of Object.entries(shapes)) {
    if (shape.length === 1) {
      append(stored(new Float32Array(shape[0]).fill(name.endsWith('.bias') ? 0 : 1)))
      continue
    }
    for (let left = lengthOf(shape), start = below(poolLength, rng); left > 0; start = 0) {
      const part = pool.subarray(start, start + left)
      append(part)
      left -= part.length
    }
  }
}

function headerOf(shapes: Shapes, isBfloat16: boolean): Uint8Array {
  const header: Record<string, object> = { __metadata__: { format: 'pt' } }
  let start = 0
  for (const [name, shape] of Object.entries(shapes)) {
    const end = start + lengthOf(shape) * (isBfloat16 ? 2 : 4)
    header[name] = { dtype: isBfloat16 ? 'BF16' : 'F32', shape, data_offsets: [start, end] }
    start = end
  }
  const json = JSON.stringify(header)
  const aligned = Buffer.from(json.padEnd(8 * Math.ceil(json.length / 8)))
  const length = Buffer.alloc(8)
  length.writeBigUInt64LE(BigInt(aligned.length))
  return Buffer.concat([length, aligned])
}
