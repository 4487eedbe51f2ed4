/** Caches measurements of this machine by key, in files in the user's cache folder. */
import { readFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { replaceFile } from '../../../base/files/replace-file.ts'
import { availableCores } from '../../../base/memory/machine.ts'

/** The format of one cache file. */
export interface Measured<V> {
  /** The format name in the file. */
  readonly format: string
  /** Increase it when the measurement changes. Files with another version are ignored. */
  readonly version: number
  /** Field that holds the values. */
  readonly field: string
  isValue(value: unknown): value is V
}

/** Maximum number of values in a file. The oldest are dropped first. */
const capacity = 1000

/** Reads all values of a file. A file that is unreadable or has another format counts as empty. */
export function readMeasured<V>({ format, version, field, isValue }: Measured<V>, file: string): Readonly<Record<string, V>> {
  try {
    const content = JSON.parse(readFileSync(file, 'utf8')) as Readonly<Record<string, unknown>> | null
    const values = content?.['format'] === format && content['version'] === version ? content[field] : undefined
    if (typeof values !== 'object' || values === null) return {}
    return Object.fromEntries(Object.entries(values).filter((entry): entry is [string, V] => isValue(entry[1])))
  } catch {
    return {}
  }
}

/** Adds values to a file. Write errors are ignored, so the next process just measures again. */
export function writeMeasured<V>(kind: Measured<V>, values: Readonly<Record<string, V>>, file: string): void {
  const { format, version, field } = kind
  const others = Object.entries(readMeasured(kind, file)).filter(([name]) => !Object.hasOwn(values, name))
  const own = Object.entries(values)
  const kept = Object.fromEntries([...others.slice(-Math.max(1, capacity - own.length)), ...own])
  try {
    replaceFile(file, new TextEncoder().encode(`${JSON.stringify({ format, version, [field]: kept }, undefined, 1)}\n`))
  } catch {
    // The home folder may be read-only.
  }
}

/** Whether the machine is so busy that a measurement should not be cached. */
export function isBusy(): boolean {
  return (loadavg()[0] as number) > 1.5 * availableCores()
}
