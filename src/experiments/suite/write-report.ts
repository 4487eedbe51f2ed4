import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { objectIn } from '../../base/files/object-in.ts'
import { counted } from '../../base/text/format.ts'
import { html } from '../../base/text/html.ts'
import { RunFolder } from '../../engine/records/run-folder.ts'
import type { ReportPaths } from '../compare/report/write-report.ts'
import { conditionsOf } from '../publish/conditions.ts'
import { answerSection, figuresHtml, withBoundUnits } from '../publish/section-html.ts'
import type { Figure, Table } from '../publish/section.ts'
import type { Format } from '../publish/formats.ts'
import { writeFiles, writeText } from '../publish/write-files.ts'
import type { SuiteReport } from './report.ts'
import { pageOf } from '../../report/page.ts'

/** The two figures that appear with the answers: a slow network, and many hosts. */
function mainFigures({ sections }: SuiteReport): Figure[] {
  const figures = sections.flatMap((section) => section.figures)
  return ['network-100-mbit-s', 'scaling-replicas'].flatMap((name) => figures.find((figure) => figure.name === name) ?? [])
}

/** The content of `results.json`. */
export function suiteDocument(report: SuiteReport) {
  const { title, preset, source, answers, simulator, missing, missingParts, sections, rows, versionsOf } = report
  const tables = sections.flatMap((section) => section.tables).map(({ runs, ...table }) => ({ ...table, version: versionsOf(runs)[0] }))
  const parts = report.parts.map(({ part, version, rows: own }) => ({ part, version, runs: own.map(({ id }) => id) }))
  const version = Math.max(...parts.map((part) => part.version))
  const head = { form: 'tutti-suite-results', version, tutti: source.version, title, preset, machines: source.machines }
  return { ...head, experiments: answers, simulator, missing, missingParts, parts, tables, rows }
}

function page(report: SuiteReport): string {
  const { title, source, answers, sections, rows, versionNote = '' } = report
  const others = sections.filter(({ name }) => !answers.some(({ id }) => id === name))
  const conditions = ({ runs }: Table): string => (runs.length === 0 ? '' : conditionsOf(runs, source))
  const lead = html`<p class="lead">${counted(new Set(rows.map((run) => run.system)).size, 'system')} in ${counted(rows.length, 'run')}. ${conditionsOf(rows, source)} ${versionNote}</p>
<p class="lead">A <b>measured</b> number comes from the clock of real workers, a <b>counted</b> one from real learning on any fabric, and a <b>simulated</b> one from a cost model.</p>
<nav>${others.map(({ name, title: text }) => html`<a href="#${name}">${text}</a> `)}</nav>`
  const statements = html`<ol class="answers">${answers.map(
    ({ id, outcome, statement, sentence }) =>
      html`<li><b class="${outcome}">${outcome}</b><p><a href="#${id}">${statement}</a> ${withBoundUnits(sentence)}</p></li>\n`,
  )}</ol>
${figuresHtml(mainFigures(report))}`
  const all = [
    { kind: 'contents', body: lead },
    { title: 'The statements of the surveys', body: statements },
    ...sections.map((section) => answerSection(section, { conditions, mostRows: 0 })),
  ]
  const footer = html`The same numbers as JSON: <a href="results.json">results.json</a>.`
  return pageOf({ command: 'suite', title, sections: all, footer, isWide: true })
}

/** Writes `report.html`, `results.json` and the other formats. @returns the paths of the first two */
export function writeSuiteReport(report: SuiteReport, out: string, formats: readonly Format[]): ReportPaths {
  const folder = new RunFolder(out)
  const [reportPath, resultsPath] = [join(out, 'report.html'), join(out, 'results.json')]
  if (!existsSync(resultsPath) || objectIn(readFileSync(resultsPath, 'utf8'))?.['form'] !== 'tutti-suite-results')
    folder.keepForeign(['report.html', 'results.json'])
  writeText(out, ['report.html', page(report)])
  writeText(out, ['results.json', `${JSON.stringify(suiteDocument(report))}\n`])
  writeFiles(report, out, formats)
  return { reportPath, resultsPath }
}
