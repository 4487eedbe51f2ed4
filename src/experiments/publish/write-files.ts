import { join } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { conditionsOf } from './conditions.ts'
import { figureSvg } from './figure-svg.ts'
import { type Format, formats } from './formats.ts'
import { latexDocument, references, tableLatex } from './latex.ts'
import type { Publication, Table } from './section.ts'
import { curvesCsv, figureCsv, markdownText, runsCsv, tableCsv, tableMarkdown } from './text-formats.ts'

type File = readonly [path: string, text: string]

/** The files of one format. */
function filesOf(publication: Publication, format: Format): File[] {
  const { title, source, sections, rows } = publication
  const [tables, figures] = [sections.flatMap((section) => section.tables), sections.flatMap((section) => section.figures)]
  const written = (write: (table: Table, conditions: string) => string) => (table: Table) => write(table, conditionsOf(table.runs, source))
  const tableFiles = (write: (table: Table, conditions: string) => string): File[] =>
    tables.map((table) => [`tables/${table.name}.${format}`, written(write)(table)])
  switch (format) {
    case 'csv':
      return [['runs.csv', runsCsv(rows, source.suiteOf)], ['curves.csv', curvesCsv(rows)], ...tableFiles(tableCsv)]
    case 'md': {
      const parts = sections.flatMap((section) => [
        `## ${markdownText(section.title)}\n`,
        ...section.sentences.map((sentence) => `${markdownText(sentence)}\n`),
        ...section.tables.map((table) => `### ${markdownText(table.title)}\n\n${written(tableMarkdown)(table)}`),
      ])
      return [['report.md', [`# ${markdownText(title)}\n`, ...parts].join('\n')], ...tableFiles(tableMarkdown)]
    }
    case 'tex':
      return [['tables.tex', latexDocument(tables)], ...tableFiles(tableLatex)]
    case 'svg':
      return figures.flatMap((figure): File[] => [
        [`figures/${figure.name}.svg`, figureSvg(figure, source)],
        [`figures/${figure.name}.csv`, figureCsv(figure)],
      ])
    case 'bib':
      return [['references.bib', references(rows, source)]]
  }
}

/** Writes a text file below a folder. @throws {ConfigError} if it cannot be written; {StorageError} if the disk is full */
export function writeText(out: string, [path, text]: File): void {
  replaceFile(join(out, path), new TextEncoder().encode(text))
}

/** Writes the tables and figures in the given formats. */
export function writeFiles(publication: Publication, out: string, chosen: readonly Format[]): void {
  const unknown = chosen.find((format) => !formats.includes(format))
  if (unknown !== undefined) throw new ConfigError(`report: unknown format '${unknown}' — expected some of ${formats.join(', ')}`)
  for (const file of chosen.flatMap((format) => filesOf(publication, format))) writeText(out, file)
}
