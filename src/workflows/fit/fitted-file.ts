import { StorageError } from '../../base/errors.ts'
import { saveSomewhere } from '../../engine/records/save-somewhere.ts'

/**
 * The file of a fitted model. If it cannot be written, the model is saved in another folder, and {@link requireSaved} reports this at the
 * end.
 */
export class FittedFile {
  readonly #wanted: string
  /** Set if the file is not where it should be. */
  error: StorageError | undefined
  /** Where the file is now. */
  path: string

  constructor(path: string) {
    this.#wanted = path
    this.path = path
  }

  save(model: { save(path: string): void }): void {
    const rescued = saveSomewhere(this.path, (path) => model.save(path))
    if (rescued !== undefined || this.path === this.#wanted) this.error = rescued?.error
    this.path = rescued?.path ?? this.path
  }

  /** @throws {StorageError} with the paths at which the files were saved instead */
  static requireSaved(files: readonly FittedFile[]): void {
    const errors = files.flatMap((file) => file.error ?? [])
    if (errors[0]) throw new StorageError(errors.map(({ message }) => message).join('; '), { ...errors[0].details })
  }
}
