import { basename } from 'node:path'
import type { Dataset } from '../../../data/dataset.ts'
import { DriftCheck } from '../../../estimators/trust/drift.ts'
import { readProfile } from '../../../estimators/trust/profile.ts'
import { type Warning, warningText } from '../../../estimators/trust/warning.ts'
import { withTableFlags } from '../../options/table-flags.ts'
import type { Output } from '../../terminal/output.ts'
import type { Predicting } from './answering.ts'
import { UnseenWords } from './unseen-words.ts'

/** Tells the user how new rows differ from the training rows. */
export class RowWarnings {
  readonly #unseen: UnseenWords | undefined
  readonly #drift: DriftCheck | undefined
  readonly #output: Output
  /** The notes about lines of the file that are not rows. */
  readonly #skipped = new Set<string>()

  /** @param source - The file of the model; undefined for a pretrained one */
  constructor(source: string | undefined, { table, knowsWords, partlyListed }: Predicting, output: Output) {
    const profile = source === undefined ? undefined : readProfile(source)
    this.#unseen = table.preparation && knowsWords !== false ? new UnseenWords(table.preparation.fitted, partlyListed) : undefined
    this.#drift = profile && new DriftCheck(profile)
    this.#output = output
  }

  /** Checks a block of rows. @param file - The file, if this is its first block */
  add(rows: Dataset, file: string | undefined): void {
    this.#unseen?.add(rows)
    this.#drift?.add(rows)
    for (const { kind, text } of rows.assumed ?? []) if (kind === 'rows') this.#skipped.add(text)
    // `1.200` may be 1.2 or 1200. Leading zeros need no note, because categories and kept columns retain them.
    const point = rows.assumed?.find(({ kind, text }) => kind === 'numbers' && !text.includes('leading zeros'))
    if (point && file !== undefined) this.#output.note(`${basename(file)}: ${withTableFlags(point.text)}`)
  }

  /** Prints the warnings about all blocks. @returns those for `--json`; undefined if the model has no profile of its training rows */
  report(): readonly Warning[] | undefined {
    for (const text of this.#skipped) this.#output.note(text)
    if (this.#unseen?.note !== undefined) this.#output.note(this.#unseen.note)
    const warnings = this.#drift?.warnings()
    for (const warning of warnings ?? []) this.#output.note(warningText(warning))
    return warnings
  }
}
