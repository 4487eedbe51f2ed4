/** A kind of file that tutti stores. Its readers call {@link upgraded} first, so all other code sees only today's form. */
import { DataError, type TuttiError } from '../base/errors.ts'
import { faultText } from '../base/text/fault-text.ts'

/** The content of a file, in any version. */
// biome-ignore lint/suspicious/noExplicitAny: only its migration knows an old form
export type Plain = Readonly<Record<string, any>>

export interface Migration {
  /** The last version that needs it. That may be the present one, if a field was added without a new number. */
  readonly upTo: number
  /** Returns new data, and leaves its argument as it is. */
  readonly migrate: (data: Plain) => Plain
}

export interface Format {
  /** The name in the file, such as `tutti-checkpoint`. */
  readonly kind: string
  readonly version: number
  /** The oldest first. */
  readonly migrations?: readonly Migration[]
  /** The fields that hold the kind and the version (default: `format` and `version`). */
  readonly fields?: readonly [kind: string, version: string]
  /** The class of its errors (default: `DataError`). */
  readonly Fault?: new (
    message: string,
    details: Record<string, unknown>,
  ) => TuttiError
}

const usualFields = ['format', 'version'] as const

/** The fields with which a new file begins. */
export function headOf({ kind, version, fields: [kindField, versionField] = usualFields }: Format): Plain {
  return { [kindField]: kind, [versionField]: version }
}

/**
 * Brings the content of a file to today's form, with today's head. A file without a head has version 1.
 * @param name - The path of the file, for errors
 * @throws if the file has another kind, or a newer version
 */
export function upgraded<Content = Plain>(format: Format, data: Plain, name: string): Content {
  const { migrations = [], fields: [kindField, versionField] = usualFields, Fault = DataError } = format
  const { [kindField]: kind = format.kind, [versionField]: given = 1 } = data
  // The head of a safetensors file has only texts.
  const version = Number(given)
  const refusal = (what: string, expected: string, got: unknown, fix: string): TuttiError =>
    new Fault(faultText(`open: ${name} ${what}`, expected, String(got).slice(0, 40), fix), { path: name, got })
  if (kind !== format.kind) throw refusal('has another kind of content', format.kind, kind, 'check the path')
  if (!Number.isInteger(version) || version < 1) throw refusal('is damaged', 'the number of a version', given, 'use a complete copy')
  if (version > format.version)
    throw refusal('was written by a newer tutti', `at most version ${format.version} of ${format.kind}`, version, 'upgrade tutti')
  const migrated = migrations.filter(({ upTo }) => version <= upTo).reduce((each, { migrate }) => migrate(each), data)
  return { ...migrated, ...headOf(format) } as Content
}

/** Like {@link upgraded}, but it returns undefined for a damaged or foreign head. @throws if a newer tutti has written the file */
export function upgradedIfOwn<Content = Plain>(format: Format, data: Plain | undefined, name: string): Content | undefined {
  if (!data) return undefined
  const [kindField, versionField] = format.fields ?? usualFields
  const { [kindField]: kind, [versionField]: version = 1 } = data
  // Only the first version of a file may lack its kind.
  const isOwn = kind === undefined ? version === 1 : kind === format.kind && Number.isInteger(version) && version >= 1
  return isOwn ? upgraded(format, data, name) : undefined
}

/** The `fields` of a head in the metadata of a safetensors or ONNX file, where other programs also write. */
export const metadataFields = ['tutti.format', 'tutti.version'] as const

/** Like {@link headOf}, for metadata, which has only texts. */
export function metadataHeadOf(format: Format): Record<string, string> {
  return Object.fromEntries(Object.entries(headOf(format)).map(([field, value]) => [field, String(value)]))
}
