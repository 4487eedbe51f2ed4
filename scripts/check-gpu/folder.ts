/** The folder of one check, in which its commands run. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

export const tuttiScript = join(import.meta.dirname, '../../dist/cli/main.js')

const timeoutMs = 540_000

export class Folder {
  readonly path: string

  constructor(path: string) {
    this.path = path
  }

  at(name: string): string {
    return join(this.path, name)
  }

  /** @param line - The arguments, separated by spaces */
  start(script: string, line: string): ChildProcessWithoutNullStreams {
    return spawn(process.execPath, [script, ...line.split(' ')], { cwd: this.path, timeout: timeoutMs, killSignal: 'SIGKILL' })
  }

  /** Runs a script to its end, and adds its output to the file `log`. */
  async attempt(script: string, line: string) {
    const child = this.start(script, line)
    const [stdout, stderr, [code, signal]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
    appendFileSync(this.at('log'), `$ ${line}\n${stderr}${stdout.slice(0, 4000)}\n`)
    return { stdout, stderr, hasFailed: code !== 0, lastLine: signal ? `ended by ${signal}` : stderr.trim().split('\n').at(-1)! }
  }

  /** @returns the JSON that the script prints @throws {Error} with its last line if it fails */
  async result<Result>(script: string, line: string): Promise<Result> {
    const { stdout, hasFailed, lastLine } = await this.attempt(script, line)
    if (hasFailed) throw new Error(`${line}: ${lastLine}`)
    return JSON.parse(stdout) as Result
  }

  tutti<Result>(line: string): Promise<Result> {
    return this.result(tuttiScript, `${line} --json`)
  }
}
