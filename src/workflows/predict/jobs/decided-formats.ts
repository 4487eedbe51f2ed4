/** A text such as `2,5` in a JSON record decides how all later rows of its table are read, also those of other splits. */
import type { FilePlan } from '../file-blocks.ts'
import type { RecordFormats } from '../record-blocks.ts'

type Decided = RecordFormats['decided']

/** The formats that were decided before a split was read, and after it. */
export interface FormatsOfSplit {
  readonly path: string
  readonly before: Decided
  readonly after: Decided
}

/** The formats of each table after the splits so far. */
export class DecidedFormats {
  readonly #byPath = new Map<string, Decided>()

  add(found: FormatsOfSplit | undefined): void {
    if (found) this.#byPath.set(found.path, found.after)
  }

  /** Whether a split was read with all of them. */
  wereKnown(found: FormatsOfSplit | undefined): boolean {
    return !found || (this.#byPath.get(found.path) ?? []).every((format, at) => !format || found.before[at])
  }

  /** Gives each split the formats that are decided when a worker takes it. */
  *addedTo<Split extends { readonly plan: FilePlan }>(splits: readonly Split[]): Generator<Split> {
    for (const split of splits) {
      const { plan } = split
      const decided = this.#byPath.get(plan.path)
      yield decided && plan.kind === 'records' ? { ...split, plan: { ...plan, formats: { given: plan.formats.given, decided } } } : split
    }
  }
}
