/**
 * Exact Shapley values of trees, in the interventional form: a column that is left out takes its value from a background row.
 *
 * For a row x and one background row z, a leaf is reached if some columns A come from x and some columns B come from z. With a = |A|,
 * b = |B| and w = a!·b! / (a + b)!, the leaf adds w/a of its value to each column of A, and subtracts w/b of it from each column of B.
 * Background rows with the same A and B go down a tree together, as a set of 128 bits.
 * @see Lundberg et al., From local explanations to global understanding with explainable AI for trees, Nature Machine Intelligence 2, 2020
 */
import { isInSet, ofCategories, type Tree } from '../../systems/trees/parts/tree.ts'
import { columnMeans, type Explainer, type Setting, type Suited } from './explainer.ts'
import { inputsOf, type ModelInputs } from './model-inputs.ts'
import { estimatorOf, outputWidth } from './model-outputs.ts'
import { type TreeSum, treeSumOf } from './tree-sum.ts'

/** The number of background rows in one bit set. */
const setSize = 128

/** Where the value of a column comes from on the current path. */
const [open, fromRow, fromBackground] = [0, 1, 2]

/** TreeSHAP, if the model is a sum of trees whose inputs each depend on one column. */
export function treeShap(setting: Setting): Suited | undefined {
  const { model, background } = setting
  const sum = treeSumOf(estimatorOf(model))
  const inputs = sum && inputsOf(model, background)
  return inputs && { unit: sum.unit, isSlow: false, backgroundRows: background.rows, open: () => explainerOf(sum, inputs, setting) }
}

function explainerOf(sum: TreeSum, inputs: ModelInputs, { background, outputs }: Setting): Explainer {
  const [width, columns, K] = [inputs.origins.length, inputs.numOrigins, outputWidth(outputs)]
  const z = inputs.of(background)
  const bases = columnMeans(sum.outputsOf(z, width), K)
  const walks = Array.from(
    { length: Math.ceil(background.rows / setSize) },
    (_, set) => new TreeWalk(z.subarray(set * setSize * width, (set + 1) * setSize * width), inputs.origins, columns),
  )
  return {
    explain(rows, classes) {
      const x = inputs.of(rows)
      const all = new Float64Array(rows.rows * columns)
      // The loop over the trees is outside, because one tree fits into the cache and all of them do not.
      for (const walk of walks)
        for (const [t, tree] of sum.trees.entries()) {
          walk.enter(tree, sum.leavesOf?.(t) ?? tree.leaves)
          for (let row = 0; row < rows.rows; row++) {
            const weight = sum.weightOf(t, classes[row]) / background.rows
            if (weight !== 0) walk.add(x, row, tree.outputs > 1 ? classes[row] : 0, weight, all)
          }
        }
      const predictions = sum.outputsOf(x, width)
      return Array.from(classes, (label, row) => ({
        prediction: predictions[row * K + label],
        base: bases[label],
        contributions: inputs.byColumn(all.subarray(row * columns, (row + 1) * columns)),
      }))
    },
  }
}

/** Walks down trees with one row and up to 128 background rows. */
class TreeWalk {
  readonly #z: Float64Array
  readonly #origins: Int32Array
  /** The bit set of all background rows. */
  readonly #everyRow = new Int32Array(4)
  /** For each column: `open`, `fromRow` or `fromBackground`. */
  readonly #sources: Uint8Array
  /** w for each value of a + b on the current path. */
  readonly #weights: Float64Array
  /** 1/k, and 0 for k = 0. */
  readonly #inverses: Float64Array
  /** The sums of w/a and of w/b times the leaves so far. The growth of a sum below a node belongs to the column of that node. */
  readonly #sums = new Float64Array(2)
  /** For each tree and node, the bit set of the background rows that go left, and then the node's column + 1. It is filled on first use. */
  readonly #nodesOf = new Map<Tree, Int32Array>()
  #nodes: Int32Array = new Int32Array(0)
  #tree!: Tree
  #leaves: Float32Array | Float64Array = new Float32Array(0)
  #x: Float64Array = new Float64Array(0)
  #into: Float64Array = new Float64Array(0)
  #firstInput = 0
  #firstColumn = 0
  #output = 0

  /** @param z - The inputs of the background rows @param origins - The column of each input */
  constructor(z: Float64Array, origins: Int32Array, columns: number) {
    this.#z = z
    this.#origins = origins
    this.#sources = new Uint8Array(columns)
    this.#weights = new Float64Array(columns + 1)
    this.#inverses = Float64Array.from({ length: columns + 2 }, (_, k) => (k === 0 ? 0 : 1 / k))
    for (let row = 0; row < z.length / origins.length; row++) this.#everyRow[row >> 5] |= 1 << row
  }

  /** Selects the tree for the next calls of {@link add}. */
  enter(tree: Tree, leaves: Float32Array | Float64Array): void {
    this.#tree = tree
    this.#leaves = leaves
    this.#nodes = this.#nodesOf.get(tree) ?? new Int32Array(5 * tree.feature.length)
    this.#nodesOf.set(tree, this.#nodes)
  }

  /** Adds `weight` times the Shapley values of one row of `x`, summed over the background rows, to the same row of `into`. */
  add(x: Float64Array, row: number, output: number, weight: number, into: Float64Array): void {
    if (this.#tree.feature.length === 0) return
    this.#x = x
    this.#into = into
    this.#firstInput = row * this.#origins.length
    this.#firstColumn = row * this.#sources.length
    this.#output = output
    this.#weights[0] = weight
    this.#sums[0] = 0
    this.#sums[1] = 0
    const rows = this.#everyRow
    this.#visit(0, 0, 0, rows[0], rows[1], rows[2], rows[3])
  }

  /** Visits a node with the background rows in the bit set `r0` to `r3`. */
  #visit(start: number, a: number, b: number, r0: number, r1: number, r2: number, r3: number): void {
    const tree = this.#tree
    const { children } = tree
    const nodes = this.#nodes
    const sources = this.#sources
    const sums = this.#sums
    const weights = this.#weights
    const inverses = this.#inverses
    let node = start
    let m0 = r0
    let m1 = r1
    let m2 = r2
    let m3 = r3
    while (node >= 0) {
      const at = 5 * node
      if (nodes[at + 4] === 0) this.#describe(node)
      const column = nodes[at + 4] - 1
      const side = goesLeft(tree, node, this.#x, this.#firstInput) ? 0 : 1
      const own = children[2 * node + side]
      const source = sources[column]
      if (source !== fromRow) {
        // These background rows take the other branch than the row.
        const flip = side - 1
        const d0 = m0 & (nodes[at] ^ flip)
        const d1 = m1 & (nodes[at + 1] ^ flip)
        const d2 = m2 & (nodes[at + 2] ^ flip)
        const d3 = m3 & (nodes[at + 3] ^ flip)
        if ((d0 | d1 | d2 | d3) !== 0) {
          const other = children[2 * node + 1 - side]
          if (source === fromBackground) this.#visit(other, a, b, d0, d1, d2, d3)
          else {
            const weight = weights[a + b] * inverses[a + b + 1]
            const gained = sums[0]
            sources[column] = fromRow
            weights[a + b + 1] = weight * (a + 1)
            this.#visit(own, a + 1, b, d0, d1, d2, d3)
            const gain = sums[0] - gained
            const lost = sums[1]
            sources[column] = fromBackground
            weights[a + b + 1] = weight * (b + 1)
            this.#visit(other, a, b + 1, d0, d1, d2, d3)
            sources[column] = open
            this.#into[this.#firstColumn + column] += gain - (sums[1] - lost)
          }
          m0 ^= d0
          m1 ^= d1
          m2 ^= d2
          m3 ^= d3
          if ((m0 | m1 | m2 | m3) === 0) return
        }
      }
      node = own
    }
    const value = this.#leaves[~node * tree.outputs + this.#output] * weights[a + b] * countBits(m0, m1, m2, m3)
    sums[0] += value * inverses[a]
    sums[1] += value * inverses[b]
  }

  #describe(node: number): void {
    const width = this.#origins.length
    for (let row = 0; row * width < this.#z.length; row++)
      if (goesLeft(this.#tree, node, this.#z, row * width)) this.#nodes[5 * node + (row >> 5)] |= 1 << row
    const f = this.#tree.feature[node]
    this.#nodes[5 * node + 4] = this.#origins[(f < 0 ? ~f : f) % ofCategories] + 1
  }
}

/** One decision of `leafOf`, for the row that starts at `x[at]`. */
function goesLeft({ feature, threshold, sets }: Tree, node: number, x: Float64Array, at: number): boolean {
  const f = feature[node]
  const input = f < 0 ? ~f : f
  if (input >= ofCategories) return isInSet(sets as Int32Array, threshold[node], x[at + input - ofCategories]) ?? f < 0
  const value = threshold instanceof Float32Array ? Math.fround(x[at + input]) : x[at + input]
  return f < 0 ? !(value > threshold[node]) : value <= threshold[node]
}

/** The number of set bits in each byte of a word. */
function bitsOfBytes(word: number): number {
  const pairs = (word - ((word >>> 1) & 0x55555555)) | 0
  const nibbles = ((pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333)) | 0
  return (nibbles + (nibbles >>> 4)) & 0x0f0f0f0f
}

function countBits(m0: number, m1: number, m2: number, m3: number): number {
  return Math.imul(bitsOfBytes(m0) + bitsOfBytes(m1) + bitsOfBytes(m2) + bitsOfBytes(m3), 0x01010101) >>> 24
}
