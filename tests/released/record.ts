/** Turns the answers of programs and commands into plain data, both for recording a release and for comparing with it. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

export const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))

/** A value as JSON has it. Typed arrays become lists. */
export const plain = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (_, each: unknown) => (ArrayBuffer.isView(each) ? Array.from(each as Float64Array) : each)))

const mayChange = new Set(['error', 'notes', 'message', 'headline', 'effect', 'report', 'version'])

/** Keeps only the form of the fields whose wording may change. A list of texts becomes one text, unless it is empty. */
export function withoutWording(value: unknown): unknown {
  const formOf = (each: unknown): unknown => {
    if (Array.isArray(each)) return [...new Set(each.map(formOf))]
    return typeof each === 'string' ? 'a text' : each
  }
  return JSON.parse(JSON.stringify(value), function (this: object, key, each: unknown) {
    const isOfVerdict = key === 'text' && 'headline' in this
    return mayChange.has(key) || isOfVerdict ? formOf(each) : each
  })
}

/** Runs a command in a folder. @returns its JSON document, or the fields of its lines */
export async function tutti(command: string, cwd: string): Promise<unknown> {
  const { stdout } = await promisify(execFile)(process.execPath, [main, ...command.split(' ')], { cwd })
  if (command.includes('--json')) return JSON.parse(stdout)
  const fieldOf = (text: string) => (/^-?\d[\d.]*(e-?\d+)?$/.test(text) ? Number(text) : text)
  return stdout.split('\n').map((line) => line.split(/([,\t ])/).map(fieldOf))
}
