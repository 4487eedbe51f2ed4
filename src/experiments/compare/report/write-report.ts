import { existsSync, statSync } from 'node:fs'
import { mkdir, readFile } from 'node:fs/promises'
import { join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { requireLocalPath } from '../../../base/files/local-path.ts'
import { RunFolder } from '../../../engine/records/run-folder.ts'
import { ConfigError, StorageError } from '../../../base/errors.ts'
import type { RunRecord } from '../../../engine/records/record.ts'
import { writeError } from '../../../base/files/replace-file.ts'
import { type RunRow, summarizeRun } from '../../../engine/records/summary.ts'
import type { Publication, Section } from '../../publish/section.ts'
import { withColours } from '../../publish/colours.ts'
import type { Format } from '../../publish/formats.ts'
import { writeFiles, writeText } from '../../publish/write-files.ts'
import { answersOf, overviewOf } from '../answers/answers.ts'
import { groupCases } from '../verdict/case.ts'
import { counted } from '../../../base/text/format.ts'
import { judge } from '../verdict/judge.ts'
import type { Skipped } from '../verdict/missing.ts'
import { overallVerdicts } from '../verdict/overall.ts'
import { cellColours } from './cell-colours.ts'
import { renderPage } from './page.ts'
import { type ResultsDocument, resultsDocument } from './results.ts'
import { buildView } from './view.ts'

/** Options of {@link buildReport}. */
export interface ReportOptions {
  /** The heading (default: the numbers of cases and runs). */
  readonly title?: string
  /** The command that produced the records. The report shows it, so that readers can repeat it. */
  readonly command?: string
  /** The modes that were skipped, each with its reason. */
  readonly skipped?: readonly Skipped[]
  /** The folder of the report. Paths are shown relative to it (default: as in the records). */
  readonly folder?: string
}

/** Options of {@link writeReport}. */
export interface WriteReportOptions extends Omit<ReportOptions, 'folder'> {
  /** The folder for `report.html` and `results.json`. It is created if necessary. */
  readonly out: string
  /** Also writes the tables and figures in these formats. */
  readonly formats?: readonly Format[]
  /** The page's script (default: `client.js` beside this module, which the build puts there). */
  readonly clientScript?: URL
}

/** The files of a report. */
export type ReportPaths = Pick<WrittenReport, 'reportPath' | 'resultsPath'>

/** The paths and the content of a written report. */
export interface WrittenReport {
  readonly reportPath: string
  readonly resultsPath: string
  readonly results: ResultsDocument
  /** The answers, with their tables and figures. */
  readonly answers: readonly Section[]
}

/** Builds the self-contained HTML page and the content of `results.json`. It is pure and deterministic. */
export function buildReport(
  records: readonly RunRecord[],
  script: string,
  options: ReportOptions = {},
): { html: string; results: ResultsDocument; answers: readonly Section[]; publication: Publication } {
  if (records.length === 0) throw nothingToReport(options.skipped ?? [])
  const rows = records.map((record) => shortPaths(summarizeRun(record), options.folder))
  const cases = groupCases(rows)
  const judged = cases.map(judge)
  const overall = overallVerdicts(judged)
  const skipped = options.skipped ?? []
  const title =
    options.title ?? `${cases.length === 1 ? cases[0]?.title : counted(cases.length, 'case')} compared in ${counted(rows.length, 'run')}`
  const colours = cellColours(cases)
  const sections = withColours([...answersOf(cases), overviewOf(cases)], ({ cell }) => colours[cell!])
  const answers = sections.slice(0, -1)
  const results = resultsDocument(records, rows, judged, overall, { title, skipped, answers })
  const recordOf = new Map(rows.map((row, i) => [row, records[i] as RunRecord]))
  const view = buildView(cases, recordOf)
  const animationOf = (run: RunRow) => recordOf.get(run)?.animation
  const html = renderPage({ records, judged, colours, answers, view, animationOf, title, skipped, script, command: options.command })
  const source = { version: results.tutti, machines: results.machines }
  return { html, results, answers, publication: { title, source, rows, sections } }
}

/**
 * Writes `report.html` and `results.json` to a folder. The report is a single file that needs no network.
 * @throws {ConfigError} CONFIG if there are no records, the folder cannot be written, or the page's script was not built
 * @throws {StorageError} if the disk is full
 */
export async function writeReport(records: readonly RunRecord[], options: WriteReportOptions): Promise<WrittenReport> {
  requireLocalPath('report', options.out)
  const script = await readScript(options.clientScript)
  const { html, results, answers, publication } = buildReport(records, script, { ...options, folder: options.out })
  const reportPath = join(options.out, 'report.html')
  const resultsPath = join(options.out, 'results.json')
  try {
    await mkdir(options.out, { recursive: true })
    if (!existsSync(reportPath) || !existsSync(resultsPath)) new RunFolder(options.out).keepForeign(['report.html', 'results.json'])
    writeText(options.out, ['report.html', html])
    writeText(options.out, ['results.json', `${JSON.stringify(results, null, 2)}\n`])
  } catch (error) {
    const failure = writeError(options.out, error)
    if (failure instanceof StorageError) throw failure
    const got = existsSync(options.out) && statSync(options.out).isFile() ? 'a file' : (error as Error).message
    throw new ConfigError(`report: cannot write to ${options.out} — expected a writable folder, got ${got} (choose another --out)`)
  }
  writeFiles(publication, options.out, options.formats ?? [])
  return { reportPath, resultsPath, results, answers }
}

function nothingToReport(skipped: readonly Skipped[]): ConfigError {
  const reasons = [
    ...new Set(skipped.map(({ workload, paradigm, reason }) => [workload, `${paradigm}: ${reason}`].filter(Boolean).join(' '))),
  ]
  return reasons.length === 0
    ? new ConfigError('report: no records — expected at least one run, got none (run `tutti compare` first)')
    : new ConfigError(`compare: every case was left out — ${reasons.join('; ')}`)
}

/** Makes the checkpoint path of a row relative to the report's folder. */
function shortPaths(row: RunRow, folder: string | undefined): RunRow {
  if (folder === undefined || row.checkpoint === undefined) return row
  const checkpoint = relative(resolve(folder), resolve(row.checkpoint))
  return { ...row, checkpoint, ...(row.loss?.checkpoint === undefined ? {} : { loss: { ...row.loss, checkpoint } }) }
}

async function readScript(location: URL = new URL('./client.js', import.meta.url)): Promise<string> {
  try {
    return await readFile(location, 'utf8')
  } catch {
    throw new ConfigError(`report: the script of the page is missing — expected ${fileURLToPath(location)} (run \`npm run build\`)`)
  }
}
