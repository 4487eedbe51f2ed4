import { changeDataset, makeDataset } from '../../data/make-dataset.ts'
import { allExamples, type Collection, evenSample } from '../../data/media/collection.ts'
import { present } from '../../base/present.ts'
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { Dataset } from '../../data/dataset.ts'
import { holdOut } from '../../estimators/model-selection/hold-out.ts'
import { parseSplit } from '../../estimators/model-selection/split-rule.ts'

interface Holding {
  readonly split?: string | undefined
  readonly seed?: number | undefined
  /** The most rows to use. They are evenly spaced, because folders list their classes one after the other. */
  readonly rows?: number | undefined
}

/** Holds out files by the rules for tables, unless the collection has its own test rows and `split` is not set. */
export function holdOutFiles(collection: Collection, { split, seed, rows = Number.POSITIVE_INFINITY }: Holding): Collection {
  const examples = evenSample(split === undefined ? collection.examples : allExamples(collection), rows)
  if (collection.test && split === undefined) return { ...collection, examples }
  const rule = parseSplit(split)
  if (rule.kind === 'by' && examples[0].group === undefined)
    throw new ConfigError(faultText(`split: ${collection.name} has no groups`, rule.column, 'none', 'read it with the option group'))
  if (rule.kind === 'last' && collection.target === 'classes' && collection.column === undefined) {
    const what = `split: the last files of ${collection.name} would all have one class`
    throw new ConfigError(faultText(what, 'a table in the order of time', 'folders', 'use random, or list the files in a table'))
  }
  // A file with several rows must not be both trained on and scored.
  const files = [...new Map(examples.map((example) => [example.path, example])).values()]
  const { test } = holdOut(standIn({ ...collection, examples: files }, split), present({ split, seed }))
  if (!test && split !== undefined)
    throw new ConfigError(`split: ${split} holds out none of the ${files.length} files — expected a share above 0%, and at least 5 files`)
  const filesOf = ({ rows: length, features }: Dataset) =>
    Array.from({ length }, (_, row) => files[features.values[row * features.shape[1]]])
  if (!test) return { ...collection, examples }
  const heldOut = new Set(filesOf(test).map(({ path }) => path))
  const rest = examples.filter(({ path }) => !heldOut.has(path))
  return { ...collection, examples: rest, test: examples.filter(({ path }) => heldOut.has(path)) }
}

/** A table with the number, the group and the class of each file. */
function standIn({ name, examples, target }: Collection, split: string | undefined): Dataset {
  const rule = parseSplit(split)
  const groups = numbered(examples.map(({ group = '' }) => group))
  const values = Float64Array.from(groups.codes.flatMap((group, row) => [row, group]))
  const featureNames = ['', rule.kind === 'by' ? rule.column : 'group']
  const table = makeDataset({ name, features: { dtype: 'float64', shape: [examples.length, 2], values }, featureNames })
  if (target !== 'classes') return table
  const { names: classes, codes } = numbered(examples.map(({ label }) => label!))
  return changeDataset(table, { classes, target: { dtype: 'int32', shape: [codes.length], values: Int32Array.from(codes) } })
}

function numbered(texts: readonly string[]): { names: string[]; codes: number[] } {
  const numbers = new Map(Array.from(new Set(texts), (text, at) => [text, at]))
  return { names: [...numbers.keys()], codes: texts.map((text) => numbers.get(text)!) }
}
