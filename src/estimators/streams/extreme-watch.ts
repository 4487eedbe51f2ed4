import type { F64 } from '../../base/memory/dtype.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { RunningPreparation } from '../../systems/streams/parts/running-preparation.ts'

/** Warns of the first value that `stream` would clip. The tree still learns the value, so that it equals the tree of river. */
export class ExtremeWatch {
  readonly #preparation: RunningPreparation
  readonly #names: readonly string[] | undefined
  #hasWarned = false

  constructor(isNominal: readonly boolean[], names: readonly string[] | undefined) {
    this.#preparation = new RunningPreparation('codes and gaps', isNominal.map(Number))
    this.#names = names
  }

  /** @param first - The number of rows that the tree has learned before these */
  check(features: F64, first: number): void {
    if (this.#hasWarned) return
    const { width, extremes } = this.#preparation
    for (let row = 0; row * width < features.length; row++) this.#preparation.clip(features, row * width, Number.NaN, first + row)
    const extreme = extremes.found.splice(0).find(({ action }) => action !== 'narrowed')
    if (!extreme) return
    this.#hasWarned = true
    const { column, value, row } = extreme
    const found = `column ${this.#names?.[column] ?? column} has the extreme value ${value} in row ${row + 1}`
    const mend = 'replace such values with NaN, or use stream, which clips them'
    process.emitWarning(`HoeffdingTreeClassifier: ${shownText(found)}, which can prevent splits on it (${mend})`, 'TuttiWarning')
  }
}
