/** The typed wrapper of the kernels that grow a boosted tree: assembly/pair-growth.ts, pair-search.ts and pair-messages.ts. */
import type { Allocate } from '../memory/allocate.ts'
import type { KernelExports } from './exports.ts'
import { exportsOn } from './kernel-memory.ts'
import { numBins } from './trees.ts'

/** The float64 fields of `Grower` in assembly/pair-nodes.ts, in the units of the pairs. */
export interface TreeNumbers {
  readonly l2: number
  /** The minimum hessian of each side. */
  readonly leastHessian: number
  /** A hessian of 1, and a step of 1. */
  readonly hessianUnit: number
  readonly stepUnit: number
  /** A leaf has the value `rate` · `stepFactor` · −G/(H + λ). */
  readonly stepFactor: number
  readonly rate: number
  /** Nodes with a higher gain are split before it is their turn. */
  readonly likelyGain: number
}

const numFloats = 7

/** The word of each name, from `first` on. */
const wordsOf = <const Name extends string>(first: number, lines: readonly (readonly Name[])[]): Record<Name, number> =>
  Object.fromEntries(lines.flat().map((name, at) => [name, first + at])) as Record<Name, number>

/** The other fields of `Grower`, and some of `Node`, in the order of assembly/pair-nodes.ts. */
const growerWords = wordsOf(2 * numFloats, [
  ['bins', 'width', 'columnBins', 'columnStep', 'rowStep', 'numColumns', 'numFeatures', 'used', 'kinds', 'owners', 'places', 'ranking'],
  ['directions', 'misses', 'unseen', 'cuts', 'isFloat64', 'lowest', 'highest', 'hasAllEnds', 'codes', 'codeWidth', 'codeSums', 'links'],
  ['numLinks', 'numCodes'],
  ['maxLeaves', 'maxDepth', 'minRows', 'maxJobs', 'isThrifty', 'maxFailures', 'numSampled', 'sampled', 'sampledSlot', 'seed', 'tree'],
  ['rank', 'worldSize', 'blocks', 'firstColumn', 'endColumn', 'firstSummed', 'numSummed', 'stride'],
  [
    'hasTotals',
    'splitBytes',
    'starts',
    'cursors',
    'outbox',
    'inbox',
    'sampleBins',
    'sampleRows',
    'numSampleRows',
    'pairs',
    'rows',
    'spare',
  ],
  ['nodes', 'histograms', 'histogramBytes', 'rules', 'scratch', 'counts', 'work', 'leaves', 'jobs', 'searched', 'features', 'thresholds'],
  ['children', 'sets', 'gains', 'values', 'numLeaves', 'numSets', 'numJobs', 'numSearched', 'numNodes', 'numHistograms'],
  ['meeting', 'polls', 'numMessages', 'numWords', 'numArrivals', 'numFailures', 'awaited'],
])
export const nodeWords = {
  finder: 9,
  ...wordsOf(22, [
    ['task', 'gradient', 'hessian', 'count', 'start', 'middle', 'end', 'otherStart', 'otherMiddle', 'otherEnd', 'histogram'],
  ]),
}
const nodeBytes = 168

/** The size of a split in a message. */
export const splitBytes = { ordered: 40, withCategories: 72 } as const

export const messageKinds = { sums: 1, splits: 2 } as const
export const tasks = { sum: 0, split: 1, count: 2 } as const
export const columnKinds = { ordered: 0, categories: 1, shared: 2 } as const

/** The length of one column in a histogram: a hessian and a gradient for each bin. */
export const columnLength = 2 * numBins

/** Values for fields. An array stands for its address, and an empty one for address 0. */
export type GrowerFields = { readonly [Name in keyof typeof growerWords]?: number | ArrayBufferView }

export interface GrowerShape {
  /** The number of columns of bins. */
  readonly width: number
  /** The number of columns in a worker's histograms (default: one block). */
  readonly ownWidth?: number
  readonly maxLeaves: number
  /** The number of nodes that one pass may work on. */
  readonly maxJobs: number
  readonly worldSize: number
  /** The number of parts into which the workers divide the columns of summed histograms; 0 if each keeps its own histograms. */
  readonly blocks: number
}

/** A finished tree is a *record* `[bytes of the tree, 0 | a float64 gain for each possible leaf | the encoded tree]`. */
export const treeOffset = (maxLeaves: number): number => 8 + 8 * maxLeaves
export const recordBytes = (maxLeaves: number): number => treeOffset(maxLeaves) + 56 * maxLeaves

export type GrowerMemory = ReturnType<typeof layOutGrower>

export function layOutGrower({ width, ownWidth, maxLeaves, maxJobs, worldSize, blocks }: GrowerShape, allocate: Allocate) {
  const histogramBytes = 4 * columnLength * (ownWidth ?? Math.ceil(width / Math.max(blocks, 1)))
  const numHistograms = maxJobs > 1 ? 2 * maxLeaves + 1 : maxLeaves
  const boxBytes = maxJobs * (blocks > 0 ? 16 * worldSize + 4 * columnLength * (width + 1) : 2 * splitBytes.withCategories)
  return {
    ...{ maxLeaves, maxJobs, worldSize, blocks, histogramBytes },
    state: allocate('float64', 64, 'state of a tree'),
    meeting: allocate('float64', 1, 'arrivals of threads'),
    nodes: allocate('uint8', 2 * numHistograms * nodeBytes, 'nodes'),
    histograms: allocate('uint8', numHistograms * histogramBytes, 'histograms of leaves'),
    rules: allocate('uint8', (numHistograms + 1) * 32 * width, 'forbidden splits'),
    scratch: allocate('int32', columnLength * width, 'histogram'),
    counts: allocate('int32', columnLength * width, 'numbers of rows'),
    work: allocate('int32', 4 * numBins, 'scratch for one column'),
    outbox: allocate('uint8', boxBytes, 'sent histograms'),
    inbox: allocate('uint8', boxBytes, 'received histograms'),
    starts: allocate('int32', worldSize + 1, 'starts of messages'),
    cursors: allocate('int32', worldSize, 'written parts of messages'),
    leaves: allocate('int32', maxLeaves, 'leaves'),
    jobs: allocate('int32', maxJobs, 'planned nodes'),
    searched: allocate('int32', 2 * maxJobs, 'searched nodes'),
    features: allocate('int32', maxLeaves, 'features of splits'),
    thresholds: allocate('float64', maxLeaves, 'thresholds of splits'),
    children: allocate('int32', 2 * maxLeaves, 'children of splits'),
    sets: allocate('int32', 8 * maxLeaves, 'categories of splits'),
    gains: allocate('float64', maxLeaves, 'gains of splits'),
    values: allocate('float64', maxLeaves, 'values of leaves'),
  }
}

type Address = number

/** The state of the kernels for one table. Pass `at` to them as their first argument. */
export class PairGrower {
  readonly wasm: KernelExports
  readonly at: Address
  readonly memory: GrowerMemory
  readonly #words: Int32Array

  constructor(memory: GrowerMemory) {
    const { state, ...fields } = memory
    this.wasm = exportsOn(state)
    this.at = state.byteOffset
    this.memory = memory
    this.#words = new Int32Array(state.buffer, state.byteOffset, 2 * state.length)
    this.set(fields)
  }

  set(fields: GrowerFields): void {
    for (const [name, value] of Object.entries(fields))
      this.#words[growerWords[name as keyof GrowerFields]] = typeof value === 'number' ? value : value.byteLength && value.byteOffset
  }

  get(name: keyof GrowerFields): number {
    return this.#words[growerWords[name]]
  }

  setNumbers({ l2, leastHessian, hessianUnit, stepUnit, stepFactor, rate, likelyGain }: TreeNumbers): void {
    this.memory.state.set([l2, leastHessian, hessianUnit, stepUnit, stepFactor, rate, likelyGain])
  }

  /** The words at an address. By default they are those of a node; see {@link nodeWords}. */
  view(address: Address, length = nodeBytes / 4): Int32Array<ArrayBuffer> {
    return new Int32Array(this.memory.state.buffer, address >>> 0, length)
  }
}
