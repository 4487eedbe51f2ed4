import { parseJson } from './parse-json.ts'

/** Parses JSON that should be an object or an array. Returns undefined for invalid JSON and other values. */
export function objectIn(text: string, reviver?: Parameters<typeof parseJson>[1]): Readonly<Record<string, unknown>> | undefined {
  try {
    const value = parseJson(text, reviver)
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined
  } catch {
    return undefined
  }
}
