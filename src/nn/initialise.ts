import { ConfigError, ShapeError } from '../base/errors.ts'
import { z } from '../base/rng.ts'
import { drawNormals, drawUniforms } from './draw-weights.ts'
import { fans, parameterLength, type ParameterSpec } from './parameter.ts'

/** The random number stream for initial parameters. */
const initialisationStream = 10

/**
 * Writes the initial values of all parameters. Element j of parameter i depends only on (seed, i, j), so all workers with the same seed get
 * the same model.
 *
 * @param write - One array per parameter name
 * @throws {ConfigError} CONFIG if an array is missing
 * @throws {ShapeError} SHAPE if an array has the wrong length
 */
export function initialise(specs: readonly ParameterSpec[], seed: number, write: Readonly<Record<string, Float32Array>>): void {
  specs.forEach((spec, row) => {
    const values = write[spec.name]
    if (values === undefined) throw new ConfigError(`initialise: there is no array for ${spec.name} — expected one for every parameter`)
    initialiseOne(spec, row, seed, values)
  })
}

/**
 * Writes the initial values of one parameter.
 * @param row - Index of the parameter in the model
 * @param span - The only elements that the caller needs (default: all)
 */
export function initialiseOne(
  spec: ParameterSpec,
  row: number,
  seed: number,
  values: Float32Array,
  [start, end]: readonly [number, number] = [0, values.length],
): void {
  const length = parameterLength(spec)
  if (values.length !== length) {
    throw new ShapeError(`initialise: the array for ${spec.name} has the wrong length — expected ${length}, got ${values.length}`)
  }
  const uniform = (limit: number) => drawUniforms(seed, initialisationStream, row, limit, values.subarray(0, end), start)
  const normal = (std: number) => drawNormals(seed, initialisationStream, row, std, values.subarray(0, end), start)
  const { init } = spec
  switch (init.kind) {
    case 'glorot-uniform': {
      const { fanIn, fanOut } = fans(spec)
      return uniform(Math.sqrt(6 / (fanIn + fanOut)))
    }
    case 'he-uniform':
      return uniform(Math.sqrt(6 / fans(spec).fanIn))
    case 'he-normal':
      return normal(Math.sqrt(2 / fans(spec).fanIn))
    case 'uniform':
      return uniform(init.limit)
    case 'normal':
      return normal(init.std)
    case 'orthogonal': {
      const matrix = orthogonal(spec.shape[0] as number, fans(spec).fanIn, (j) => z(seed, initialisationStream, row, j))
      for (let j = 0; j < length; j++) values[j] = init.gain * matrix(j)
      return
    }
    case 'constant':
      values.fill(init.value)
  }
}

/** Orthonormalises the rows or the columns of a Gaussian matrix, whichever are fewer (Gram–Schmidt). Returns its elements by index. */
function orthogonal(rows: number, columns: number, draw: (j: number) => number): (j: number) => number {
  const [count, length] = [Math.min(rows, columns), Math.max(rows, columns)]
  const vectors = new Float64Array(count * length).map((_, j) => draw(j))
  const at = (j: number): number => vectors[j] as number
  const dot = (a: number, b: number): number => {
    let sum = 0
    for (let i = 0; i < length; i++) sum += at(a + i) * at(b + i)
    return sum
  }
  for (let own = 0; own < vectors.length; own += length) {
    for (let earlier = 0; earlier < own; earlier += length) {
      const overlap = dot(own, earlier)
      for (let i = 0; i < length; i++) vectors[own + i] = at(own + i) - overlap * at(earlier + i)
    }
    const norm = Math.sqrt(dot(own, own))
    for (let i = 0; i < length; i++) vectors[own + i] = at(own + i) / norm
  }
  return (j) => at(rows <= columns ? j : (j % columns) * length + Math.floor(j / columns))
}
