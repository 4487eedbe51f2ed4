import { type Growth, growthKernels } from '../../../base/kernels/impurity.ts'
import { Segment } from '../../../base/memory/segment.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { RoleShape, Site } from '../../../engine/roles/role.ts'
import { type ClassRows, classesOf, requireClasses } from './class-rows.ts'
import { type CodedRows, codeRows, layOutCodes, layOutGrowth } from './coded-rows.ts'
import { growTree, hard, wholeTree } from './grow-impurity.ts'
import type { WeakLearner } from './samme.ts'
import type { Tree } from './tree.ts'
import { valueKindOf } from './value-kind.ts'

/** The arrays that a worker needs to grow trees on its own rows, or on a sample, alone. */
export interface ClassMemory {
  readonly rows: CodedRows
  readonly growth: Growth
}

type ClassSite = Pick<Site<ClassMemory>, 'data' | 'range' | 'memory' | 'width' | 'classes' | 'seed'>

/** Allocates the arrays for one worker's rows. */
export function layOutClasses(shape: RoleShape, allocate: Allocate): ClassMemory {
  return { rows: layOutCodes(shape.ownRows, shape, allocate), growth: layOutGrowth(shape.ownRows, 0, shape, allocate) }
}

/**
 * Encodes a worker's rows, without communication. The returned function grows a tree with `growth.weights`, whose leaves hold class
 * weights.
 * @throws {DataError} unless each row has one class
 */
export function openClasses(site: ClassSite): (depth: number) => Tree {
  const { data, range, memory, width: d, classes, seed } = site
  requireClasses(site)
  const { growth } = memory
  const kernels = growthKernels(Segment.of(memory.rows.codes) as Segment)
  const rows = codeRows(kernels, data, range, memory.rows, growth, valueKindOf(data, range.start, range.end))
  return (depth) => {
    kernels.seed(seed, 0)
    return growTree(kernels, rows, classes, growth, { ...wholeTree, features: d, depth })
  }
}

/** The weak learner of SAMME on these rows: trees whose leaves have one class each. */
export function treeLearner(site: ClassSite, rows: ClassRows, depth: number): WeakLearner<Tree> {
  const grow = openClasses(site)
  const predicted = new Int32Array(rows.labels.length)
  return {
    labels: rows.labels,
    classes: rows.classes,
    learn(weights) {
      site.memory.growth.weights.set(weights)
      const hypothesis = hard(grow(depth))
      return { hypothesis, predicted: classesOf(hypothesis, rows, predicted) }
    },
  }
}
