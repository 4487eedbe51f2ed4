/**
 * Runs a program on the device and its graph on the CPU, from the same inputs, and compares each output by its norm. It leaves all bound
 * arrays as they were.
 *
 * Rounding lets a few ReLUs switch, and a deep network amplifies that: with bfloat16, the gradients of a new ResNet-50 differ by over 100 %.
 * So above the limit, each operator must be right by itself, and the whole may differ only as much as the CPU does after a small shake.
 */
import type { NumericArray } from '../../../../base/memory/dtype.ts'
import { availableCores } from '../../../../base/memory/machine.ts'
import { u } from '../../../../base/rng.ts'
import { sumOf } from '../../../../base/sums.ts'
import {
  edgePrefix,
  elementsPerSample,
  gradientPrefix,
  type Graph,
  isBatchDim,
  parameterPrefix,
  rowGradientPrefix,
} from '../../../graph/graph.ts'
import { ancestorsOf } from '../../../graph/prune.ts'
import { workingBytes } from '../../../graph/working-bytes.ts'
import { flopsPerSample } from '../../../summary.ts'
import type { Buffers } from '../../executable.ts'
import type { Checked } from '../device-log.ts'
import { DeviceProgram } from '../device-program.ts'
import { programInputs } from '../hlo/lower-graph.ts'
import { nextPrefix } from '../hlo/signature.ts'
import { checkOperators } from './check-operators.ts'
import { type CheckOptions, distance, emptyArrays, onCpu, requireClose } from './on-cpu.ts'

/** For each precision: the largest relative difference, and the share by which a shake moves the parameters. */
const limits = { float32: 0.01, tf32: 0.01, bfloat16: 0.04 }
const shakes = { float32: 2 ** -20, tf32: 2 ** -10, bfloat16: 2 ** -7 }
/** The device may differ this many times as much as the shaken run. */
const tolerance = 3
/** A difference counts against the norm of its tensor plus this share of all outputs together. */
const noiseShares = { float32: 1e-3, tf32: 1e-3, bfloat16: 1e-2 }
/** Below this share, a tensor is zero except for rounding, as is the gradient of a bias before a batch norm. It counts against all outputs. */
const zeroShare = 1e-4
/** The rounding of a float32 that an update changes only a little, relative to its value. */
const rounding = 2 ** -22
/** A graph that needs more operations or memory is checked on fewer rows. */
const budget = { flops: 5e11, bytes: 2 ** 32 }
/** If the fewest rows exceed the budget this many times, only the operators are checked. More cores can afford more operations. */
const mostOverrun = { flops: Math.max(4, availableCores()), bytes: 4 }
/** Below this share of the budget, the operators are checked on all rows. Four would have too few values to show a rare fault. */
const smallShare = 0.01
/** An update is checked on its smallest tensors, up to this many elements. */
const updatedElements = 2 ** 26

/** @returns also whether the loss was finite. If it was not, the check has shown little @throws {BackendError} BACKEND if a tensor differs */
export async function checkOnCpu(
  graph: Graph,
  program: DeviceProgram,
  buffers: Buffers,
  options: CheckOptions,
): Promise<Checked & { isConclusive: boolean }> {
  const { mirror, batchSize, precision = 'float32', update } = options
  const rows = affordableRows(graph, batchSize)
  if (overrun(graph, rows) > smallShare)
    mirror.log.tellOnce('comparing the model with the CPU; this can take a minute, and later runs skip it')
  const few = { ...options, batchSize: rows }
  if (overrun(graph, rows, mostOverrun) > 1) {
    const operatorError = await checkOperators(graph, { ...options, batchSize: 1 })
    return { error: operatorError, operatorError, isConclusive: true }
  }
  // Only a whole graph ignores the rows without weight, so a subgraph is compiled again for fewer rows.
  const isCut = [...graph.inputs, ...graph.outputs].some(({ name }) => name.startsWith(edgePrefix))
  using smaller = isCut && rows < batchSize ? DeviceProgram.of(graph, few) : undefined
  for (const { name } of program.signature.inputs) mirror.show(buffers[name])
  using _ = withoutZeros(graph, buffers, options)
  const inputs = { ...buffers, ...firstRows(graph, buffers, options, rows, smaller ? rows : batchSize) }
  using device = onDevice(smaller ?? program, inputs, buffers, options)

  const compared = comparedPart(graph, rows < batchSize)
  const found = device.read(compared)
  const cpu = await onCpu(compared, inputs, few, rows === batchSize)
  const names = compared.outputs.map(({ name }) => name)
  const errorsOf = (outputs: Buffers) => relativeErrors(outputs, cpu.outputs, inputs, noiseShares[precision])
  const errors = errorsOf(found)
  const isConclusive =
    Object.values(cpu.outputs).every((values) => !values.some(Number.isNaN)) && Number.isFinite(cpu.outputs['loss']?.[0] ?? 0)
  if (!isConclusive) return { error: 0, isConclusive }
  const isClose = errors.every((error) => error <= limits[precision])
  const areMostlyZero = Object.values(cpu.outputs).filter((values) => distance(values) === 0).length > names.length / 3
  const probed = { ...options, batchSize: overrun(graph, rows) < smallShare ? rows : Math.min(rows, 4) }
  const operatorError = isClose && !areMostlyZero ? undefined : await checkOperators(graph, probed)
  if (!isClose) {
    const usual = errorsOf((await onCpu(compared, shaken(compared, inputs, shakes[precision]), few)).outputs)
    requireClose(names, errors, (at) => limits[precision] + tolerance * (usual[at] || 0), mirror.device.name)
  }
  if (update) {
    // The CPU starts from the gradients of the device, because Adam turns the rounding of a tiny gradient into a whole step.
    const part = comparedPart(update, false)
    const given = { ...inputs, ...device.read({ outputs: part.inputs }) }
    const { outputs } = await onCpu(part, given, options)
    const changes = relativeErrors(device.read(part), outputs, given, noiseShares.float32)
    requireClose(Object.keys(outputs), changes, () => limits.float32, mirror.device.name)
  }
  return {
    error: Math.max(0, ...errors),
    operatorError,
    isConclusive,
    seconds: cpu.seconds === undefined ? undefined : { cpu: cpu.seconds, device: device.seconds },
  }
}

const overrun = (graph: Graph, rows: number, times = { flops: 1, bytes: 1 }): number =>
  graph.inputs.some(({ shape }) => shape.some(isBatchDim))
    ? Math.max((flopsPerSample(graph) * rows) / budget.flops / times.flops, workingBytes(graph, rows) / budget.bytes / times.bytes)
    : 0

/** A batch norm needs two rows, and has the same statistics on their copies only if all are repeated equally often. */
function affordableRows(graph: Graph, batchSize: number): number {
  let rows = Math.min(batchSize, Math.max(1, Math.floor(batchSize / overrun(graph, batchSize))))
  if (graph.nodes.some(({ op }) => op === 'batchNormTrain')) while (rows < batchSize && (rows < 2 || batchSize % rows !== 0)) rows++
  return rows
}

/** The inputs that have a part for each row, with the first `rows` repeated up to `batchSize`. The copies have no weight. */
function firstRows(graph: Graph, buffers: Buffers, options: CheckOptions, rows: number, batchSize: number): Buffers {
  if (rows === options.batchSize) return {}
  const inputs = programInputs(graph, options).filter(({ shape }) => shape.some(isBatchDim))
  const repeated = inputs.map(({ name, shape }) => {
    const width = elementsPerSample(shape)
    const values = buffers[name].slice(0, batchSize * width)
    for (let row = rows; row < batchSize; row += rows) values.copyWithin(row * width, 0, rows * width)
    return [name, name === 'weight' && 'target' in buffers ? values.fill(0, rows * width) : values]
  })
  return Object.fromEntries(repeated)
}

/** A weight of zeros, such as that of a new adapter, would hide the gradients before it. So it has random values during the check. */
function withoutZeros({ inputs, outputs }: Graph, buffers: Buffers, { mirror }: CheckOptions): Disposable {
  const learned = new Set(outputs.map(({ name }) => name.replace(gradientPrefix, parameterPrefix)))
  const weights = inputs.filter(({ name, shape }) => learned.has(name) && shape.length > 1).map(({ name }) => buffers[name])
  const zeros = weights.filter((values) => values.every((value) => value === 0))
  for (const [stream, values] of zeros.entries()) mirror.takeBack(values).set(values.map((_, at) => 0.02 * (u(2, stream, at, 0) - 0.5)))
  return {
    [Symbol.dispose]() {
      for (const values of zeros) mirror.takeBack(values).fill(0)
    },
  }
}

/** The graph with only the outputs that can be compared. Counts and positions jump if two scores are nearly equal. */
function comparedPart(graph: Graph, hasFewerRows: boolean): Graph {
  const statistics = new Set(graph.nodes.filter(({ op }) => op === 'runningStatisticStep').map(({ id }) => id))
  const dependsOnCopies = ({ name, value }: Graph['outputs'][0]): boolean => statistics.has(value) || name.startsWith(rowGradientPrefix)
  let updated = 0
  const outputs = graph.outputs
    .filter((output) => output.dtype === 'float32' && output.name !== 'tally' && !(hasFewerRows && dependsOnCopies(output)))
    .toSorted((a, b) => elementsPerSample(a.shape) - elementsPerSample(b.shape))
    .filter(({ name, shape }, at) => {
      if (name.startsWith(nextPrefix)) updated += elementsPerSample(shape)
      return updated <= updatedElements || at === 0
    })
  const { nodes, needed } = ancestorsOf(graph.nodes, outputs)
  return { inputs: graph.inputs.filter(({ name }) => needed.has(name)), nodes, outputs }
}

/** In the order of `expected`. The result of an update counts by its change. */
function relativeErrors(found: Buffers, expected: Buffers, inputs: Buffers, noiseShare: number): number[] {
  const sizes = Object.entries(expected).map(([name, values]) => {
    const before = name.startsWith(nextPrefix) ? inputs[name.slice(nextPrefix.length)] : undefined
    return { norm: distance(values, before), difference: distance(values, found[name]) - (before ? rounding * distance(before) : 0) }
  })
  const total = Math.sqrt(sumOf(sizes.map(({ norm }) => norm ** 2)))
  const scaleOf = (norm: number): number => (norm > 0 && norm < zeroShare * total ? total : norm + noiseShare * total)
  return sizes.map(({ norm, difference }) => (difference <= 0 ? 0 : difference / scaleOf(norm)))
}

/** The inputs with each parameter and feature moved by up to a share of itself. */
function shaken(graph: Graph, inputs: Buffers, share: number): Buffers {
  const factors = Float32Array.from({ length: 65_537 }, (_, at) => 1 + share * (2 * u(1, 0, at, 0) - 1))
  function shake(given: NumericArray): NumericArray {
    const values = given.slice()
    for (let at = 0; at < values.length; at++) values[at] *= factors[at % factors.length]
    return values
  }
  const rounded = graph.inputs.filter(({ name, dtype }) => dtype === 'float32' && name in inputs && name !== 'target')
  return { ...inputs, ...Object.fromEntries(rounded.map(({ name }) => [name, shake(inputs[name])])) }
}

/** Runs the program into its own outputs, which stay on the device until they are read. @param bound - The arrays of the real runs */
function onDevice(program: DeviceProgram, inputs: Buffers, bound: Buffers, { mirror, packs = [] }: CheckOptions) {
  const outputs: Record<string, NumericArray> = emptyArrays(program.signature.outputs)
  const releases = Object.values(outputs).map((output) => mirror.keep(output))
  const own = [...Object.values(outputs), ...Object.entries(inputs).flatMap(([name, values]) => (values === bound[name] ? [] : [values]))]
  const { read, written, run } = program.bind({ ...inputs, ...outputs })
  function timed(): number {
    mirror.finish(read.filter(({ isKept }) => isKept))
    const from = performance.now()
    run()
    mirror.finish(written)
    const seconds = (performance.now() - from) / 1000
    // The program has overwritten these on the device, but the host still has them.
    for (const { name, isReused } of program.signature.inputs) if (isReused) mirror.takeBack(inputs[name])
    return seconds
  }
  // The first run also loads the kernels.
  timed()
  const seconds = timed()
  for (const pack of packs.filter(({ name }) => name in outputs))
    for (const { name, start, length } of pack.parts) outputs[name] = outputs[pack.name].subarray(start, start + length)
  return {
    seconds,
    read(wanted: { readonly outputs: readonly { readonly name: string }[] }): Buffers {
      const names = wanted.outputs.map(({ name }) => name).filter((name) => name in outputs)
      for (const name of names) mirror.show(outputs[name])
      return Object.fromEntries(names.map((name) => [name, outputs[name]]))
    },
    [Symbol.dispose](): void {
      mirror.forget(own)
      for (const release of releases) release()
    },
  }
}
