import { basename } from 'node:path'
import { present } from '../../base/present.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { counted } from '../../base/text/format.ts'
import type { Dataset } from '../../data/dataset.ts'
import { type EdgeOptions, readEdges } from '../../data/graphs/read-edges.ts'
import { type FileSettings, pathOfTable } from './load-data.ts'
import { showLoading } from './show-loading.ts'
import type { Reporter } from '../caller.ts'

/** The flags for reading that apply to a list of edges. */
export const edgeFlags = ['query', 'sheet', 'encoding', 'ignore', 'rows', 'missingValues'] as const

/** Reads the user's graph, and prints what the reader assumed. */
export async function loadEdges(
  source: string,
  settings: Pick<FileSettings, (typeof edgeFlags)[number]> & Pick<EdgeOptions, 'sides'>,
  output: Reporter,
): Promise<Dataset> {
  const { sheet, encoding, ignore, rows, missingValues, sides } = settings
  const path = await pathOfTable(source, settings, output)
  const options = present({ sheet, encoding, rows, sides, missingValues: missingValues?.flat(), ignore: ignore?.flat() })
  const edges = await showLoading(output, basename(path), (onProgress) => readEdges(path, { ...options, onProgress }))
  for (const { text } of edges.assumed ?? []) output.note(shownText(text))
  output.note(`the graph has ${counted(edges.vocabulary!.length, 'node')} and ${counted(edges.rows, 'edge')}`)
  return edges
}
