/** Removes rows, names and secrets from a model or a run folder that a version up to 0.5.0 has saved. */
import { chmodSync, existsSync, globSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { requireLocalPath } from '../../base/files/local-path.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { maskFor } from '../../base/files/private-files.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { listed } from '../../base/text/fault-text.ts'
import { portableSource, remoteKind } from '../../data/remote/remote-source.ts'
import { requireUnlocked } from '../../engine/records/folder-lock.ts'
import { answerer, unusedColumns } from '../../nn/inference/answerer.ts'
import { rowRulesOf } from '../../run/launch/same-rows.ts'
import { backgroundFile, cleanBackground } from '../explain/background.ts'
import { contentsOf } from '../model-contents.ts'
import { openForecaster, openSaved } from '../open-saved.ts'
import { cleanProfile } from '../trust/profile.ts'
import { cleanModel } from './clean-model.ts'
import { personKindOf } from '../../data/preprocessing/persons.ts'
import type { ColumnInfo } from '../../data/preprocessing/table.ts'
import { OnnxModel } from '../onnx-model.ts'

/** A fact about one file. The path is relative to the cleaned folder. */
export interface FileNote {
  readonly file: string
  readonly text: string
}

export interface Cleaned {
  readonly changed: FileNote[]
  /** What cannot be removed without changing the answers. */
  readonly remaining: FileNote[]
}

const models = ['best.onnx', 'model.onnx', 'model.safetensors']
const records = ['config.json', 'command.json', 'fit.json', 'comparison.json', 'results.json']

/** The sections of a report that may quote single rows. */
const sectionsWithRows =
  /<h2>(Warnings|What drives |Usual results|The worst |The best queries|Found links|Missed links|Likely pairs).*?(?=<h2>|<\/main>)/gs

/** Changes the files in place. @throws {ConfigError} unless the path is a model or a run folder that no run is using */
export async function clean(path: string): Promise<Cleaned> {
  requireLocalPath('clean', path)
  const cleaned: Cleaned = { changed: [], remaining: [] }
  const isFolder = statSync(path, { throwIfNoEntry: false })?.isDirectory()
  const inside = isFolder ? globSync(`**/{${[...models, ...records].join()}}`, { cwd: path }) : []
  const folders = new Set(inside.map((file) => join(path, dirname(file))).sort())
  if (isFolder === undefined || (isFolder && folders.size === 0))
    throw new ConfigError(
      `clean: ${path} ${isFolder ? 'has no model or record' : 'does not exist'} — expected a run folder or a model file`,
    )
  for (const dir of folders) requireUnlocked(dir)
  if (!isFolder) await cleanModelFile(path, cleaned)
  for (const dir of folders) await cleanFolder(dir, cleaned)
  const short = (note: FileNote): FileNote => (isFolder ? { ...note, file: relative(path, note.file) || '.' } : note)
  return { changed: cleaned.changed.map(short), remaining: cleaned.remaining.map(short) }
}

/** @returns the columns that the model does not read */
async function cleanModelFile(file: string, { changed, remaining }: Cleaned): Promise<ReadonlySet<string>> {
  await using model = (await openForecaster('clean', file)) ?? (await openSaved('clean', file)).model
  const unused = unusedColumns(model[answerer]())
  const { removed, listed: columns, spelled } = cleanModel(file, unused)
  if (removed.size > 0) changed.push({ file, text: `removed the values of ${listed([...removed])}` })
  const counts = (some: readonly ColumnInfo[] = []): string => some.map(({ name, words }) => `${name} (${words!.length})`).join(', ')
  const { persons, others } = Object.groupBy(columns.values(), (column) =>
    personKindOf(column, () => column.words!.keys()) ? 'persons' : 'others',
  )
  const texts = [
    persons && `the persons of ${counts(persons)}. Fit it again before you share it`,
    ...contentsOf(model),
    others && `the categories of ${counts(others)}`,
    spelled.size > 0 && `the words of ${listed([...spelled])}`,
    model instanceof OnnxModel && 'all words and training rows that the estimator had before its export',
  ]
  remaining.push(...texts.filter((text) => typeof text === 'string').map((text) => ({ file, text })))
  return unused
}

async function cleanFolder(dir: string, cleaned: Cleaned): Promise<void> {
  const note = (name: string, text: string): void => void cleaned.changed.push({ file: join(dir, name), text })
  let unused: ReadonlySet<string> = new Set()
  for (const name of models.filter((each) => existsSync(join(dir, each)))) unused = await cleanModelFile(join(dir, name), cleaned)
  if (cleanBackground(dir, unused)) note(backgroundFile, 'replaced the training rows with made-up ones')
  if (cleanProfile(dir, unused)) note('profile.json', 'removed rare categories, and rounded the numbers')
  const isOld = !rowRulesOf(dir).hidesRows
  if (isOld && rewrite(join(dir, 'report.html'), (page) => page.replaceAll(sectionsWithRows, '')))
    note('report.html', 'removed the sections that may quote rows')
  const tables: string[] = []
  for (const name of records) if (rewrite(join(dir, name), (text) => withoutLinks(text, tables))) note(name, 'hid the link to the table')
  if (
    restrict(
      dir,
      tables.reduce((mask, table) => mask | maskFor(table), 0),
    )
  )
    note('', 'made the files as private as their table')
  if (isOld && globSync('checkpoint/*.rank-0.safetensors', { cwd: dir }).length > 0)
    cleaned.remaining.push({ file: join(dir, 'checkpoint'), text: 'what the run needs to resume (delete it before you share the folder)' })
}

/** @returns whether the file exists, and has changed */
function rewrite(path: string, change: (text: string) => string): boolean {
  if (!existsSync(path)) return false
  const text = readFileSync(path, 'utf8')
  const changed = change(text)
  if (changed !== text) replaceFile(path, Buffer.from(changed))
  return changed !== text
}

/** @param tables - Receives the paths of the local tables that the record names */
function withoutLinks(text: string, tables: string[]): string {
  if (!objectIn(text)) return text
  return text.replaceAll(/(?<="(?:data|edges|source|path)": ?)"(?:[^"\\]|\\.)*"/g, (quoted) => {
    const source = JSON.parse(quoted) as string
    if (remoteKind(source) === undefined) tables.push(source)
    return remoteKind(source) === 'http' ? JSON.stringify(portableSource(source)) : quoted
  })
}

/** Takes permissions away from a folder and all in it. @returns whether any had them */
function restrict(dir: string, mask: number): boolean {
  const inside = readdirSync(dir, { recursive: true, withFileTypes: true }).filter((entry) => !entry.isSymbolicLink())
  const open = [dir, ...inside.map(({ parentPath, name }) => join(parentPath, name))].filter((path) => statSync(path).mode & mask)
  for (const path of open) chmodSync(path, statSync(path).mode & ~mask)
  return open.length > 0
}
