import { StorageError } from '../../../errors.ts'
import { saveSomewhere } from '../../../records/save-somewhere.ts'

/** The file of a fitted model. If it cannot be written where it belongs, it is written to another folder, and {@link requireSaved} says so at the end. */
export class FittedFile {
  readonly #wanted: string
  #error: StorageError | undefined
  /** Where the file is now. */
  path: string

  constructor(path: string) {
    this.#wanted = path
    this.path = path
  }

  save(model: { save(path: string): void }): void {
    const rescued = saveSomewhere(this.path, (path) => model.save(path))
    if (rescued !== undefined || this.path === this.#wanted) this.#error = rescued?.error
    this.path = rescued?.path ?? this.path
  }

  /** @throws {StorageError} that says where the files are instead */
  static requireSaved(files: readonly FittedFile[]): void {
    const errors = files.flatMap((file) => file.#error ?? [])
    if (errors[0]) throw new StorageError(errors.map(({ message }) => message).join('; '), { ...errors[0].details })
  }
}
