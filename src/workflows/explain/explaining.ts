import type { TableFile } from '../../data/tables/table-file.ts'
import type { Background } from '../../estimators/explain/rare-rows.ts'
import type { ExplainOptions } from '../../estimators/explain/explain.ts'
import type { AnswerFile } from '../../data/tables/answer-file.ts'
import type { Opened } from '../predict/open-answerer.ts'
import type { Reporter } from '../caller.ts'
import type { ExplainFlags } from './explain-flags.ts'

/** What `tutti explain` needs to read files. */
export interface Reading {
  /** The file of the model. */
  readonly source: string
  readonly opened: Exclude<Opened, { kind: 'stream' | 'forecaster' | 'links' }>
  readonly flags: ExplainFlags
  readonly output: Reporter
  readonly signal: AbortSignal
}

/** Everything that is known before the first explanation. */
export interface Explaining extends Reading {
  readonly background: Background
  /** The options that all library calls get. */
  readonly options: Pick<ExplainOptions, 'signal' | 'workers' | 'fabric' | 'class'>
  /** The channels, height and width of a row, if it is an image. */
  readonly image: readonly [number, number, number] | undefined
  /** The name of the folder or file of the model, for titles. */
  readonly title: string
  /** The name of a column for people. */
  readonly nameOf: (column: string) => string
  /** The file of `--output`, if it is a table. */
  readonly table: TableFile | undefined
  /** The file of `--output`, if it is a picture. */
  readonly target: { readonly sink: AnswerFile; readonly format: '.svg' | '.html' } | undefined
}
