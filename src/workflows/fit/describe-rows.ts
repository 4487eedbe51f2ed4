import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { writeFailure } from '../../base/files/replace-file.ts'
import type { Dataset } from '../../data/dataset.ts'
import { isTable } from '../../data/is-table.ts'
import { type Answerer, answerer, unusedColumns } from '../../nn/inference/answerer.ts'
import { loadModel } from '../../nn/inference/trained-model.ts'
import { ownersOf } from '../../run/owners.ts'
import { saveBackground } from '../../estimators/explain/background.ts'
import { namesOf, profileOf, saveProfile } from '../../estimators/trust/profile.ts'
import { sketchOf } from '../../estimators/trust/seen-rows.ts'
import { readSummary } from '../../engine/records/run-folder.ts'

type Model = { [answerer](): Answerer }

interface RowFacts {
  /** The column that weighted the rows. */
  readonly weight?: string | undefined
  readonly split?: string | undefined
  /** Whether the training rows are private, so that these are the held-out ones. */
  readonly isPrivate?: boolean
}

/** Saves the facts about the training rows that explanations and warnings compare new rows with. @param note - Receives failed writes */
export function describeRows(
  dir: string,
  rows: Dataset,
  model: Model,
  note: (text: string) => void,
  { weight, split, isPrivate }: RowFacts = {},
): void {
  const unused = unusedColumns(model[answerer]())
  // The rows of a group stay at their sites, so only the names of their table and target are kept.
  const hasOwners = ownersOf(rows) !== undefined
  const seen = hasOwners || isPrivate ? undefined : sketchOf(rows, (name) => !unused.has(name))
  const profile = { ...(hasOwners ? namesOf(rows) : { ...profileOf(rows, unused), testRows: rows.test?.rows }), weight, split, seen }
  for (const error of [writeFailure(() => saveProfile(dir, profile)), !hasOwners && writeFailure(() => saveBackground(dir, rows, unused))])
    if (error) note(error.message)
}

/** Like {@link describeRows}, but only if the run has saved a network, and its rows are a table. Private rows stay out. */
export function describeNetworkRows(dir: string, rows: Dataset, note: (text: string) => void): void {
  const { privacy, judgement } = readSummary(dir) ?? {}
  const open = privacy ? rows.test : rows
  if (open && isTable(rows) && existsSync(join(dir, 'model.onnx')))
    describeRows(dir, open, loadModel(dir), note, { split: judgement?.split.rule, isPrivate: open !== rows })
}
