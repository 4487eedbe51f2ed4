import { missingBin, numBins, type Scored, type TreeKernels } from '../../src/base/kernels/trees.ts'

/** The tree kernels as plain loops, which tests use as the reference. */
export const plainTreeKernels: Omit<TreeKernels, 'transpose' | 'wordsOfRows'> = {
  histogramCounts({ values, width }, rows, into) {
    for (const row of rows) for (let f = 0; f < width; f++) into[2 * (f * numBins + values[row * width + f])]++
  },
  listBySign(weights, rows) {
    const [first, last] = [false, true].map((isLast) => [...rows.keys()].filter((row) => 1 / weights[row] < 0 === isLast))
    rows.set([...first, ...last])
    return first.length
  },
  evenHessians(weights, unit, pairs) {
    for (const [row, w] of weights.entries()) pairs[2 * row] = Math.round(w * unit)
  },
  hessianOfRows: (rows, weights, unit, pairs) =>
    rows.reduce((sum, row) => {
      const [g, most] = [Math.abs(pairs[2 * row + 1]), unit * weights[row]]
      return most > 0 ? sum + Math.round(Math.max(0, g * (1 - g / most))) : sum
    }, 0),
  bin(x, { of, clashes }, cuts, { values, width, columns }, at) {
    const n = columns.length / width
    const d = of.length
    for (let i = 0; i < x.length; i++) {
      const f = i % d
      const row = at + Math.floor(i / d)
      const [column, flag] = [of[f] >> 8, of[f] & 255]
      const below = cuts.subarray(f * numBins, (f + 1) * numBins).filter((cut) => cut < x[i]).length
      let bin = Number.isNaN(x[i]) ? missingBin : below
      if (flag > 0) {
        if (bin === 0) continue
        if (bin === missingBin || values[row * width + column] !== 0) clashes[column]++
        bin = flag
      }
      values[row * width + column] = bin
      columns[column * n + row] = bin
    }
  },
  logistic: (of, units) =>
    eachRow(of, (row, w) => {
      const [F, y] = [of.scores[row], of.targets[row]]
      const p = 1 / (1 + Math.exp(-F))
      of.pairs.set([w * units.hessian * p * (1 - p), w * units.gradient * (p - y)].map(Math.round), 2 * row)
      return w * units.loss * (Math.log1p(Math.exp(F)) - y * F)
    }),
  softmax(of, classes, units) {
    const stride = of.scores.length / classes
    return eachRow(of, (row, w) => {
      const powers = Array.from({ length: classes }, (_, k) => Math.exp(of.scores[k * stride + row]))
      const sum = powers.reduce((a, b) => a + b)
      for (const [k, power] of powers.entries()) {
        const p = power / sum
        const g = p - (of.targets[row] === k ? 1 : 0)
        of.pairs.set([w * units.hessian * p * (1 - p), w * units.gradient * g].map(Math.round), 2 * (k * stride + row))
      }
      return -w * units.loss * Math.log(powers[of.targets[row]] / sum)
    })
  },
  squared: (of, units) =>
    eachRow(of, (row, w) => {
      const r = of.scores[row]
      of.pairs.set([w * units.hessian, w * units.gradient * r].map(Math.round), 2 * row)
      return w * units.loss * r * r
    }),
}

function eachRow({ rows, weights }: Scored, lossOf: (row: number, weight: number) => number): number {
  let loss = 0
  for (let row = 0; row < rows; row++) loss += Math.round(lossOf(row, weights?.[row] ?? 1))
  return loss
}

/** The plain version of the kernels in partition-rows.ts. */
export function plainPartition(rows: readonly number[], goesLeft: (row: number) => boolean): { numLeft: number; rows: number[] } {
  const left = rows.filter(goesLeft)
  return { numLeft: left.length, rows: [...left, ...rows.filter((row) => !goesLeft(row))] }
}

/** The plain version of `codeColumn`, for a column whose distinct values all get a code. */
export function plainCodes(x: Float32Array): { values: Float32Array; codes: Uint16Array } {
  const values = Float32Array.from(new Set(x.filter((value) => !Number.isNaN(value)))).sort()
  const places = new Map(Array.from(values, (value, code) => [value, code]))
  return { values, codes: Uint16Array.from(x, (value) => places.get(value) ?? 4095) }
}
