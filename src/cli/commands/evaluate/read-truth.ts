/** Reads the targets and the weights of a file, separately from its features. */
import { basename } from 'node:path'
import { DataError } from '../../../base/errors.ts'
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { ignoresCase, missingTexts } from '../../../data/preprocessing/table.ts'
import { csvColumns } from '../../../data/readers/csv-blocks.ts'
import { amountOf, findPoint, isAmount, numberOf } from '../../../data/readers/number-text.ts'
import { findReader } from '../../../data/readers/find-reader.ts'
import { onlyInFolders } from '../../../data/readers/folder-columns.ts'
import { readFile } from '../../../data/readers/read-file.ts'
import { columnIndex, missingLabels } from '../../../data/readers/table-columns.ts'
import { anyCaseFinder, findCategory, truthOf } from '../../../data/spellings.ts'
import { columnNames, keptRows } from '../../../estimators/predict/kept-columns.ts'
import { isSeparatedText } from '../../../estimators/predict/row-blocks.ts'
import type { EvaluateFlags } from './evaluate.ts'
import { rowOptions } from '../../../estimators/predict/file-reading.ts'
import type { Answerer } from '../../../nn/inference/answerer.ts'

/** The right predictions for the rows of a file. */
export interface Truth {
  readonly name: string
  /** The numbers of the columns that have the targets and the weights. */
  readonly columns: readonly string[]
  /** The classes of the model, and then the new ones. */
  readonly classes: readonly string[]
  /** Values, or positions in `classes`. NaN marks a row without a target. */
  readonly targets: Float64Array
  readonly weights: Float64Array | undefined
}

/** @throws {DataError} if the file has no usable targets, or an invalid value or weight */
export async function readTruth(file: string, model: Answerer, flags: EvaluateFlags, note: (text: string) => void): Promise<Truth> {
  const fault = (what: string, expected: string, got: string, fix = 'name the target column with --target'): DataError =>
    new DataError(faultText(`evaluate: ${basename(file)} has ${what}`, expected, got, fix))
  const features = model.inputs.kind === 'columns' ? model.inputs.like.columns : []
  const classNames = model.classes?.map(String) ?? []
  const { name, columns, texts } = await readTexts(file, flags, model.target, (names) => {
    const isCalled = (wanted?: string) => (each: string) => each.toLowerCase() === wanted?.toLowerCase()
    const targetName = model.target
    const spare = names.filter((each) => each !== flags.weight && !features.some((column) => isCalled(column.name)(each)))
    const found =
      spare.length === 1 && targetName === undefined
        ? spare[0]
        : spare.find(isCalled(targetName ?? names.findLast((each) => each !== flags.weight)))
    if (found === undefined) throw fault('no target', `the column ${targetName ?? 'that the model predicts'}`, listed(names))
    if (targetName === undefined) note(`${found} is taken for the target (--target names another column)`)
    return found
  })
  const missing = new Set([...missingLabels, ...missingTexts(features), ...(flags.missingValues ?? [])])
  const isMissing = (row: number): boolean => missing.has(texts[0]![row]!) && !classNames.includes(texts[0]![row]!)
  const numbersOf = (cells: readonly string[], kind: string, least: number): Float64Array => {
    const point =
      flags.decimal ??
      findPoint(
        cells.slice(0, 1000),
        features.some(({ decimal }) => decimal),
      ).point
    return Float64Array.from(cells, (text, row) => {
      if (isMissing(row)) return Number.NaN
      const value = (isAmount(text) ? amountOf : numberOf)(text, point)
      if (value >= least) return value
      throw fault(
        `an invalid ${kind} in row ${row}, counted from 0`,
        least === 0 ? 'a number of at least 0' : 'a number',
        `'${text}'`,
        `check --${kind}`,
      )
    })
  }
  const classes = [...classNames]
  const codes = new Map<string, number>()
  const findInAnyCase = anyCaseFinder(ignoresCase(features) ? classNames : [])
  const codeOf = (text: string): number => findClass(classNames[findInAnyCase(text)] ?? text, classNames) ?? classes.push(text) - 1
  const classOf = (text: string, row: number): number => {
    if (!codes.has(text)) codes.set(text, isMissing(row) ? Number.NaN : codeOf(text))
    return codes.get(text)!
  }
  const targets = classes.length > 0 ? Float64Array.from(texts[0]!, classOf) : numbersOf(texts[0]!, 'target', Number.NEGATIVE_INFINITY)
  const weights = texts[1] && numbersOf(texts[1], 'weight', 0)
  if (targets.every(Number.isNaN)) throw fault('no targets', `a row with a value of ${name}`, 'none', 'for such rows, use tutti predict')
  if (classes.length > 0 && !targets.some((code) => code < classNames.length))
    throw fault(`no class of the model in ${name}`, listed(classNames), listed(classes.slice(classNames.length)))
  if (weights && !weights.some(Boolean)) throw fault('no weights', 'a weight above 0', '0 in all rows', 'check --weight')
  return { name, columns, classes, targets, weights }
}

/** Another file may spell the same number or boolean differently. */
function findClass(text: string, classes: readonly string[]): number | undefined {
  const at = classes.indexOf(findCategory(text, (name) => classes.includes(name)) ?? String(truthOf(text) ?? numberOf(text)))
  return at < 0 ? undefined : at
}

/** The texts of the targets, and then those of the weights. @param choose - Chooses the target from a header if no flag names it */
async function readTexts(file: string, flags: EvaluateFlags, trained: string | undefined, choose: (names: readonly string[]) => string) {
  const isText = await isSeparatedText(file)
  if (!isText && !('dates' in (await findReader(file)).options)) {
    if ((flags.target ?? flags.weight) !== undefined)
      throw new DataError(`evaluate: ${basename(file)} has no columns — expected a table (leave out --target and --weight)`)
    const { target, classes } = await readFile(file)
    return { name: 'the target', columns: [], texts: [Array.from(target?.values ?? [], (value) => classes?.[value] ?? String(value))] }
  }
  const options = { ...rowOptions(flags), target: 'none' }
  const found = isText ? await csvColumns(file, options) : (await columnNames(file, options)).map((name, column) => ({ name, column }))
  const names: string[] = []
  for (const { column, name } of found) names[column] = name ?? `column ${column}`
  const inFolders = isText ? [] : onlyInFolders(file, names, [flags.target ?? trained])
  names.push(...inFolders)
  const target = flags.target ?? (found[0]?.name === undefined ? 'last' : choose(names))
  const at = columnIndex('--target', target === 'first' ? 0 : target === 'last' ? -1 : target, names.length, Array.from(names, String))
  const places = flags.weight === undefined ? [at] : [at, columnIndex('--weight', flags.weight, names.length, Array.from(names, String))]
  const texts = places.map((): string[] => [])
  // A header may consist of numbers, so a name is safer than a position.
  const columns = places.map((place) =>
    names.includes(String(place)) || inFolders.includes(names[place]!) ? names[place]! : String(place),
  )
  for (const [i, column] of columns.entries())
    for await (const row of keptRows(file, [column], options, {})) texts[i]!.push(Object.values(row)[0]!.trim())
  return { name: names[at]!, columns, texts }
}
