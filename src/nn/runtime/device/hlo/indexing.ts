/** The ONNX nodes that follow or find positions. XLA would clamp a position that is out of range, so the program reports it. */
import { upTo } from '../../../../base/up-to.ts'
import { type HloBuilder, integers, type Translation, type Type } from './builder.ts'

/** Negative positions count from the end. */
function placesIn(hlo: HloBuilder, positions: string, size: number) {
  const [zero, end] = [0, size].map((value) => hlo.scalar(value, 'i32'))
  const places = hlo.select(hlo.compare(positions, 'LT', zero), hlo.add(positions, end), positions)
  return { places, areValid: hlo.each('and', [hlo.compare(places, 'GE', zero), hlo.compare(places, 'LT', end)]) }
}

/** Like {@link placesIn}, for a lookup. Its result must be NaN where a place is not valid, so that the host looks for the cause at once. */
function reportedPlaces(hlo: HloBuilder, positions: string, size: number) {
  const { places, areValid } = placesIn(hlo, positions, size)
  const wrong = hlo.op('bitcast_convert', [hlo.select(areValid, hlo.scalar(0, 'i32'), positions)], { element: 'ui32' })
  const largest = hlo.reduce('maximum', wrong, upTo(hlo.shapeOf(wrong).length))
  hlo.lookups.push({ layer: hlo.layer, size, outside: hlo.op('bitcast_convert', [largest], { element: 'i32' }) })
  return { places, areValid }
}

/** All coordinates of each position, along a new last dimension. */
function coordinates(hlo: HloBuilder, places: string, dim: number): string {
  const shape = [...hlo.shapeOf(places), 1]
  const parts = upTo(shape.length - 1).map((each) => (each === dim ? hlo.reshape(places, shape) : hlo.positions(shape, each)))
  return hlo.concat(parts, -1)
}

/** With one position in each row, a comparison replaces the lookup, and XLA can fuse it with its neighbours. */
const onlyAt = (hlo: HloBuilder, x: string, dim: number, places: string, values: string): string =>
  hlo.select(hlo.compare(hlo.positions(hlo.shapeOf(x), dim), 'EQ', places), values, hlo.scalar(0))

/** In a longer row, a lookup is cheaper than comparing every position. */
const shortRow = 1024

function takeAlong(hlo: HloBuilder, x: string, dim: number, places: string): string {
  const shape = hlo.shapeOf(places)
  if (shape[dim] === 1 && hlo.shapeOf(x)[dim] <= shortRow) return hlo.reduce('add', onlyAt(hlo, x, dim, places, x), [dim], true)
  const all = upTo(shape.length).join()
  const dims = `dimension_numbers = #stablehlo.gather<collapsed_slice_dims = [${all}], start_index_map = [${all}], index_vector_dim = ${shape.length}>`
  const sizes = integers(
    'slice_sizes',
    shape.map(() => 1),
  )
  return hlo.asStored(x, (all) => hlo.op('gather', [all, coordinates(hlo, places, dim)], { shape, attributes: `${dims}, ${sizes}` }))
}

/** The slices of x at some places along one dimension. The places must be in range. */
export function slicesAt(hlo: HloBuilder, x: string, dim: number, places: string): string {
  const [whole, outer] = [hlo.shapeOf(x), hlo.shapeOf(places)]
  const shape = whole.toSpliced(dim, 1, ...outer)
  const offsets = `offset_dims = [${upTo(shape.length).toSpliced(dim, outer.length).join()}], `
  const rest = `collapsed_slice_dims = [${dim}], start_index_map = [${dim}], index_vector_dim = ${outer.length}`
  const attributes = `dimension_numbers = #stablehlo.gather<${offsets}${rest}>, ${integers('slice_sizes', whole.with(dim, 1))}`
  return hlo.asStored(x, (all) => hlo.op('gather', [all, places], { shape, attributes }))
}

/** @param inputs - The array, the places and the values @param combine - The name of an operation, or `replace` */
function scatter(hlo: HloBuilder, inputs: readonly string[], dims: string, combine = 'add'): string {
  const { element } = hlo.typeOf(inputs[0])
  const number: Type = { shape: [], element }
  const regions = [combine === 'replace' ? hlo.region([number, number], ([, value]) => [value]) : hlo.combining(combine, element)]
  return hlo.op('scatter', inputs, { attributes: `scatter_dimension_numbers = #stablehlo.scatter<${dims}>`, regions })
}

/** Combines values with some rows of x. @param rows - A column of row numbers. Those beyond the last row are left out */
export function scatterRows(hlo: HloBuilder, x: string, rows: string, values: string, combine?: string): string {
  const window = `update_window_dims = [${upTo(hlo.shapeOf(x).length).slice(1).join()}]`
  const dims = `${window}, inserted_window_dims = [0], scatter_dims_to_operand_dims = [0], index_vector_dim = 1`
  return scatter(hlo, [x, placesIn(hlo, rows, hlo.shapeOf(x)[0]).places, values], dims, combine)
}

const firstExtreme =
  (name: 'maximum' | 'minimum'): Translation =>
  (hlo, [x], { axis, keepdims = 1 }) => {
    const isExtreme = hlo.compare(x, 'EQ', hlo.reduce(name, x, [axis], true))
    const places = hlo.select(isExtreme, hlo.positions(hlo.shapeOf(x), axis, 'f32'), hlo.scalar(hlo.shapeOf(x).at(axis)!))
    return hlo.convert(hlo.reduce('minimum', places, [axis], keepdims === 1), 'i32')
  }

export const indexing: Readonly<Record<string, Translation>> = {
  Gather(hlo, [x, positions], { axis = 0 }) {
    const [whole, outer, dim] = [hlo.shapeOf(x), hlo.shapeOf(positions), hlo.dimOf(x, axis)]
    const shape = whole.toSpliced(dim, 1, ...outer)
    const known = hlo.valuesOf(positions)?.map((position) => (position < 0 ? position + whole[dim] : position))
    if (known?.length === 1) return hlo.reshape(hlo.slice(x, dim, known[0], known[0] + 1), shape)
    if (known) return slicesAt(hlo, x, dim, placesIn(hlo, positions, whole[dim]).places)
    const { places, areValid } = reportedPlaces(hlo, positions, whole[dim])
    const everywhere = hlo.spread(areValid, shape, upTo(dim + outer.length).slice(dim))
    return hlo.select(everywhere, slicesAt(hlo, x, dim, places), hlo.scalar(Number.NaN))
  },
  GatherElements(hlo, [x, positions], { axis }) {
    const { places, areValid } = reportedPlaces(hlo, positions, hlo.shapeOf(x).at(axis)!)
    return hlo.select(areValid, takeAlong(hlo, x, hlo.dimOf(x, axis), places), hlo.scalar(Number.NaN))
  },
  // The lowerings scatter only to add.
  ScatterElements(hlo, [x, positions, values], { axis }) {
    const [dim, { length: rank }] = [hlo.dimOf(x, axis), hlo.shapeOf(x)]
    const { places } = placesIn(hlo, positions, hlo.shapeOf(x)[dim])
    if (hlo.shapeOf(places)[dim] === 1) return hlo.add(x, onlyAt(hlo, x, dim, places, values))
    const all = upTo(rank).join()
    const dims = `inserted_window_dims = [${all}], scatter_dims_to_operand_dims = [${all}], index_vector_dim = ${rank}`
    return scatter(hlo, [x, coordinates(hlo, places, dim), values], dims)
  },
  ScatterND: (hlo, [x, rows, values]) => scatterRows(hlo, x, rows, values),
  ArgMax: firstExtreme('maximum'),
  ArgMin: firstExtreme('minimum'),
  TopK(hlo, [x, count], { axis }) {
    const operands = [x, hlo.positions(hlo.shapeOf(x), axis)]
    const pairs = (['f32', 'f32', 'i32', 'i32'] as const).map((element): Type => ({ shape: [], element }))
    const regions = [hlo.region(pairs, ([a, b]) => [hlo.compare(a, 'GT', b)])]
    const attributes = `dimension = ${hlo.dimOf(x, axis)} : i64, is_stable = true`
    const sorted = hlo.opWithResults('sort', operands, operands.map(hlo.typeOf), { attributes, regions })
    return sorted.map((all) => hlo.slice(all, axis, 0, hlo.valuesOf(count)![0]))
  },
}
