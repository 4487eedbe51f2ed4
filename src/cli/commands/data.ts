import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Command } from 'commander'
import type { Dataset, DatasetId } from '../../data/index.ts'
import { ConfigError, TuttiError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import type { AddCommand, CommandContext } from '../terminal/context.ts'
import { readFeatures } from '../../workflows/read/load-data.ts'
import { showLoading } from '../../workflows/read/show-loading.ts'
import { listDatasets } from '../files/dataset-list.ts'
import { formatCount } from '../../base/text/format.ts'
import { pathArgument } from '../files/declared-paths.ts'
import { addOptions, readingOptions } from '../options/run-options.ts'
import { formatFacts, formatTable } from '../terminal/table.ts'
import { type ReadingSettings, refuseForListed } from '../../workflows/read/reading-settings.ts'

/** `tutti data list | show ID|FILE | fetch ID` lists, describes and downloads datasets. `show` also describes the user's files. */
export const addData: AddCommand = (program, context) => {
  const data = program
    .command('data')
    .summary('list, describe and download datasets')
    .description(
      'Lists, describes and downloads datasets. Looks in TUTTI_DATA (folders separated as in PATH), ./data, ../shared/data and the cache. ' +
        'Generates synthetic datasets on demand.',
    )
    .addHelpText('after', '\nExamples:\n  tutti data list\n  tutti data show mnist\n  tutti data show my.csv\n  tutti data fetch mnist')
  data
    .command('list', { isDefault: true })
    .description('list all datasets and their locations')
    .allowExcessArguments()
    .option('--json', 'print one JSON document')
    .action((_options: unknown, { args: [word] }: Command) => {
      if (word === undefined) return list(context)
      throw new ConfigError(`data: unknown command '${word}' — expected list, show or fetch${didYouMean(word, ['list', 'show', 'fetch'])}`)
    })
  const showing = data
    .command('show')
    .description('describe a dataset: rows, shape, classes, checksum and files; for a table, also its columns and how they were read')
    .addArgument(
      pathArgument(
        'table',
        '<id|file>',
        "a dataset such as mnist, a file such as my.csv, a folder of parts, or a pattern such as 'sales/*.parquet'",
      ),
    )
    .option('--target <column>', 'target column of a file: name, number from 0, or none (default: the last column, if it looks like one)')
    .option('--json', 'print one JSON document')
  addOptions(showing, readingOptions).action((id: string, flags: ShowFlags) => show(id, flags, context))
  data
    .command('fetch')
    .description('download a dataset into the cache if it is missing, and verify it')
    .argument('<id>', 'a dataset, such as mnist')
    .option('--json', 'print one JSON document')
    .action((id: string) => fetchData(id, context))
}

type ShowFlags = ReadingSettings & { readonly target?: string }

/** Modules are imported late, so that `--help` is fast. */
const columnLayer = () => import('../files/column-facts.ts')

async function list({ output }: CommandContext): Promise<void> {
  const listed = await listDatasets()
  output.result(listed, () =>
    formatTable(listed, [
      { title: 'dataset', value: (row) => row.id },
      { title: 'what', value: (row) => row.title },
      { title: 'task', value: (row) => row.task },
      { title: 'rows', value: (row) => formatCount(row.rows), align: 'right' },
      { title: 'test rows', value: (row) => (row.testRows === 0 ? undefined : formatCount(row.testRows)), align: 'right' },
      { title: 'where', value: (row) => row.folder ?? row.place },
    ]),
  )
}

async function show(text: string, flags: ShowFlags, context: CommandContext): Promise<void> {
  const { output } = context
  if (existsSync(text) || /[./\\*?]/.test(text)) return showFile(text, flags, context)
  const { load, whereIs } = await import('../../data/registry/load.ts')
  const id = await requireId(text)
  refuseForListed('data', flags)
  const { paths } = await whereIs(id)
  const dataset = await showLoading(output, id, (onProgress) => load(id, { offline: true, onProgress }))
  const facts = await describe(dataset, paths)
  output.result(facts, () => factsText(facts))
}

/** Without `--target`, the last column is the target only if that hides no rows, dates or texts. */
async function readAllRows(path: string, flags: ShowFlags, output: CommandContext['output']): Promise<Dataset> {
  if (flags.target !== undefined) return readFeatures(path, flags, output)
  const withoutTarget = (): Promise<Dataset> => readFeatures(path, { ...flags, target: 'none' }, output)
  const dataset = await readFeatures(path, flags, output).catch((error: unknown) => {
    const isAboutTarget = error instanceof TuttiError && /target|classes/.test(error.message)
    return isAboutTarget ? withoutTarget().catch(() => Promise.reject(error)) : Promise.reject(error)
  })
  const { assumed = [], classes = [], rows, targetName = '' } = dataset
  const guess = assumed.find(({ kind }) => kind === 'label')
  const hidesSome = assumed.some(({ kind, column }) => column === guess?.column && (kind === 'unlabelled' || kind === 'dates'))
  const isText = classes.length > Math.max(20, rows / 2) || flags.text?.flat().includes(targetName)
  return guess && (hidesSome || isText) ? withoutTarget() : dataset
}

async function showFile(path: string, flags: ShowFlags, { output }: CommandContext): Promise<void> {
  const { widthOf } = await import('../../data/sparse.ts')
  const { columnFacts, formatColumns } = await columnLayer()
  const { assumptions, leftOut } = await import('../../workflows/read/column-notes.ts')
  const dataset = await readAllRows(path, flags, output)
  const { rows, features } = dataset
  const isTable = features.shape.length === 2 && features.dtype !== 'int32' && dataset.vocabulary === undefined
  // The text of a table does not show the hash, which is slow for sparse rows.
  const { files: _, ...facts } = isTable && !output.json ? { files: [] } : await describe(dataset, [])
  if (!isTable) return output.result(facts, () => [factsText(facts), ...assumptions(dataset)].join('\n'))
  const columns = columnFacts(dataset)
  const ids = leftOut(
    columns.filter(({ kind }) => kind === 'id').map(({ name }) => name),
    dataset,
  )
  const notes = [...assumptions(dataset), ...ids]
  output.result({ ...facts, columns, assumed: notes }, () =>
    [
      `${dataset.name}: ${formatCount(rows)} rows, ${formatCount(widthOf(dataset))} columns${dataset.target ? ' and a target' : ''}`,
      formatColumns(columns, dataset),
      ...notes,
    ].join('\n'),
  )
}

const factsText = (facts: Readonly<Record<string, unknown>>): string =>
  formatFacts(Object.entries(facts).map(([name, value]) => [name, describeValue(value)]))

async function fetchData(text: string, { output }: CommandContext): Promise<void> {
  const { load, whereIs } = await import('../../data/registry/load.ts')
  const id = await requireId(text)
  const { rows, hash } = await showLoading(output, id, (onProgress) => load(id, { onProgress }))
  const { paths } = await whereIs(id)
  const places = paths.filter((path) => path !== undefined)
  output.result({ id, rows, sha256: hash, paths: places }, () => `${id}: ${formatCount(rows)} rows, ${placesOf(places)}`)
}

const placesOf = (paths: readonly string[]): string => (paths.length === 0 ? 'generated when needed' : `in ${dirname(paths[0]!)}`)

async function requireId(text: string): Promise<DatasetId> {
  const { datasetIds } = await import('../../data/registry/registry.ts')
  const id = datasetIds.find((known) => known === text)
  if (id === undefined)
    throw new ConfigError(`data: unknown dataset '${text}'${didYouMean(text, datasetIds) || ` — expected one of ${datasetIds.join(', ')}`}`)
  return id
}

async function describe(dataset: Dataset, paths: readonly (string | undefined)[]): Promise<Record<string, unknown>> {
  const { name, rows, features, target, classes, normalize, hash, test } = dataset
  return {
    name,
    rows,
    testRows: test?.rows ?? 0,
    features: `${features.dtype} [${features.shape.join(', ')}]`,
    target: target === undefined ? 'none' : `${target.dtype} [${target.shape.join(', ')}]`,
    ...(classes && (await describeClasses(classes, target!))),
    normalize: `value · ${normalize.scale} + ${normalize.shift}`,
    sha256: hash,
    files: paths.filter((path) => path !== undefined),
  }
}

/** The classes and their row counts. For a large vocabulary, only its size. */
async function describeClasses(classes: readonly string[], target: NonNullable<Dataset['target']>): Promise<Record<string, unknown>> {
  if (target.shape.length > 1) return { classes: classes.length > 100 ? `${formatCount(classes.length)} of a vocabulary` : classes }
  const { storedValues } = await import('../../data/disk/blocks.ts')
  const rowsPerClass = classes.map(() => 0)
  for (const labels of storedValues(target)) for (let i = 0; i < labels.length; i++) rowsPerClass[labels[i]!]!++
  return { classes, rowsPerClass }
}

function describeValue(value: unknown): string {
  if (Array.isArray(value)) return value.length === 0 ? 'none' : value.join(', ')
  return typeof value === 'number' ? formatCount(value) : String(value)
}
