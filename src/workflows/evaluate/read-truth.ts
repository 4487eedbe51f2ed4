/** Finds the targets and the weights of a file, and counts them before the model works. */
import { basename } from 'node:path'
import { DataError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { ignoresCase, missingTexts } from '../../data/preprocessing/table.ts'
import { csvColumns } from '../../data/readers/csv-blocks.ts'
import { findPoint } from '../../data/readers/number-text.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { onlyInFolders } from '../../data/readers/folder-columns.ts'
import { readFile } from '../../data/readers/read-file.ts'
import { columnIndex, missingLabels } from '../../data/readers/table-columns.ts'
import { columnNames, type KeptPlan, keptTexts, planKept } from '../predict/kept-columns.ts'
import { type FileContext, rowOptions } from '../predict/file-reading.ts'
import type { Answerer } from '../../nn/inference/answerer.ts'
import { isSeparatedText } from '../../data/tables/is-separated-text.ts'
import { storedValues } from '../../data/disk/blocks.ts'
import { listOfCells } from '../../data/tables/cells.ts'
import type { SplitItem } from '../predict/jobs/answer-task.ts'
import type { RowJob } from '../predict/jobs/row-job.ts'
import { type SideBlock, sideBlocks, textColumns, withSide } from '../predict/jobs/side-columns.ts'
import { openSources, type Source } from '../predict/jobs/sources.ts'
import { addTruth, countTruth, noTruth, truthCounts, TruthReader, type TruthRules, type TruthSums } from '../predict/jobs/truth-task.ts'
import type { EvaluateFlags } from './evaluation.ts'

/** The right predictions for the rows of a file. */
export interface Truth {
  readonly name: string
  readonly rules: TruthRules
  readonly sums: TruthSums
  /** The rows, with their targets and weights beside them. */
  readonly source: Source
}

interface TruthColumns {
  readonly name: string
  /** The names of the target and the weight in a block. */
  readonly keys: readonly string[]
  /** The same columns for a reader. Undefined if the format has no columns. */
  readonly kept?: { readonly keep: readonly string[]; readonly plan: KeptPlan }
}

const fault = (file: string, what: string, expected: string, got: string, fix = 'name the target column with --target'): DataError =>
  new DataError(faultText(`evaluate: ${basename(file)} has ${what}`, expected, got, fix))

const featuresOf = ({ inputs }: Answerer) => (inputs.kind === 'columns' ? inputs.like.columns : [])

/** @throws {DataError} if the file has no usable targets, or an invalid value or weight */
export async function readTruth(
  job: RowJob,
  file: string,
  model: Answerer,
  flags: EvaluateFlags,
  note: (text: string) => void,
): Promise<Truth> {
  const columns = await findTruth(file, flags, model.target, (names) => usualTarget(file, names, model, flags.weight, note))
  const { name, kept } = columns
  const given = await rulesFor(file, columns, model, flags)
  const { target: _, ...reading } = flags
  const others = model.inputs.kind !== 'texts' && kept && { target: 'none', keep: [...kept.keep, ...(flags.keep ?? [])] }
  const bare = (await openSources([file], job.opened, { ...reading, ...others }, job.context))[0]!
  const sides = () => (kept ? sideBlocks(kept.plan, {}) : ownTargets(file))
  const listedSplits = kept && bare.splits?.map((split) => ({ ...split, sidePlan: kept.plan }))
  const { sums, newClasses, splits } = listedSplits
    ? await countSplits(job, listedSplits, given)
    : { ...(await truthCounts(sides(), given)), splits: undefined }
  if (sums.scored === 0) throw fault(file, 'no targets', `a row with a value of ${name}`, 'none', 'for such rows, use tutti predict')
  if (sums.ofNewClasses === sums.scored) throw fault(file, `no class of the model in ${name}`, listed(given.known), listed(newClasses))
  if (sums.weight === 0) throw fault(file, 'no weights', 'a weight above 0', '0 in all rows', 'check --weight')
  const rules = { ...given, newClasses }
  async function* numbered(context: FileContext) {
    const [reader, before] = [new TruthReader(rules), noTruth()]
    for await (const { block, side } of withSide(bare.blocks(context), sides())) {
      yield { block, side, scoredBefore: before.scored }
      addTruth(before, reader.read(side!), 0)
    }
  }
  return { name, rules, sums, source: { path: file, splits, blocks: numbered } }
}

async function countSplits(job: RowJob, all: readonly SplitItem[], rules: TruthRules) {
  const sums = noTruth()
  const newClasses = new Set<string>()
  const splits: SplitItem[] = []
  const exact = (split: SplitItem): SplitItem => ({ ...split, before: { inTable: sums.rows, inFile: 0 } })
  for await (const { split, value } of job.scan(countTruth, rules, all, exact)) {
    splits.push({ ...split, scoredBefore: sums.scored })
    for (const key of Object.keys(sums) as (keyof TruthSums)[]) sums[key] += value.sums[key]
    for (const name of value.newClasses) newClasses.add(name)
  }
  return { sums, newClasses: [...newClasses], splits }
}

/** The targets of a format without columns. */
async function* ownTargets(file: string): AsyncGenerator<SideBlock> {
  const { target, classes } = await readFile(file)
  for (const values of target ? storedValues(target) : [])
    yield textColumns({ target: { values: Array.from(values, (value) => classes?.[value] ?? String(value)) } })
}

/** The decimal separator of a column is detected from this many rows. */
const sampledRows = 1000

async function rulesFor(file: string, { keys, kept }: TruthColumns, model: Answerer, flags: EvaluateFlags): Promise<TruthRules> {
  const features = featuresOf(model)
  const known = model.classes?.map(String) ?? []
  const first = keys.map((): string[] => [])
  if (kept && flags.decimal === undefined && (known.length === 0 || keys.length > 1))
    for await (const block of keptTexts(kept.plan, {}, sampledRows)) {
      for (const [at, texts] of first.entries()) texts.push(...listOfCells([block[keys[at]!]!]).slice(0, sampledRows - texts.length))
      if (first[0]!.length === sampledRows) break
    }
  const hadCommas = kept !== undefined && features.some(({ decimal }) => decimal)
  const [target, weight] = keys.map((name, at) => ({ name, point: flags.decimal ?? findPoint(first[at]!, hadCommas).point }))
  const missing = new Set([...missingLabels, ...missingTexts(features), ...(flags.missingValues ?? [])])
  return { file, target: target!, weight, known, newClasses: [], ignoresCase: ignoresCase(features), missing }
}

/** Chooses the target from a header. */
function usualTarget(
  file: string,
  names: readonly string[],
  model: Answerer,
  weight: string | undefined,
  note: (text: string) => void,
): string {
  const isCalled = (wanted?: string) => (each: string) => each.toLowerCase() === wanted?.toLowerCase()
  const { target } = model
  const features = new Set(featuresOf(model).map(({ name }) => name.toLowerCase()))
  const spare = names.filter((each) => each !== weight && !features.has(each.toLowerCase()))
  const found =
    spare.length === 1 && target === undefined ? spare[0] : spare.find(isCalled(target ?? names.findLast((each) => each !== weight)))
  if (found === undefined) throw fault(file, 'no target', `the column ${target ?? 'that the model predicts'}`, listed(names))
  if (target === undefined) note(`${found} is taken for the target (--target names another column)`)
  return found
}

/** @param choose - Chooses the target from a header if no flag names it */
async function findTruth(
  file: string,
  flags: EvaluateFlags,
  trained: string | undefined,
  choose: (names: readonly string[]) => string,
): Promise<TruthColumns> {
  const isText = await isSeparatedText(file)
  const options = { ...rowOptions(flags), target: 'none' }
  // The arrays of NumPy have columns only if they are structured.
  const given = !isText && 'dates' in (await findReader(file)).options ? await columnNames(file, options) : []
  if (!isText && given.length === 0) {
    if ((flags.target ?? flags.weight) === undefined) return { name: 'the target', keys: ['target'] }
    throw new DataError(`evaluate: ${basename(file)} has no columns — expected a table (leave out --target and --weight)`)
  }
  const found = isText ? await csvColumns(file, options) : given.map((name, column) => ({ name, column }))
  const names: string[] = []
  for (const { column, name } of found) names[column] = name ?? `column ${column}`
  const inFolders = isText ? [] : onlyInFolders(file, names, [flags.target ?? trained])
  names.push(...inFolders)
  const target = flags.target ?? (found[0]?.name === undefined ? 'last' : choose(names))
  const at = columnIndex('--target', target === 'first' ? 0 : target === 'last' ? -1 : target, names.length, Array.from(names, String))
  const places = flags.weight === undefined ? [at] : [at, columnIndex('--weight', flags.weight, names.length, Array.from(names, String))]
  // A header may consist of numbers, so a name is safer than a position.
  const keep = places.map((place) => (names.includes(String(place)) || inFolders.includes(names[place]!) ? names[place]! : String(place)))
  const keys = places.map((place) => (found[0]?.name === undefined ? `column${place}` : names[place]!))
  return { name: names[at]!, keys, kept: { keep, plan: await planKept(file, keep, options, given) } }
}
