import { createInterface } from 'node:readline'
import { ConfigError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import type { Output } from '../../terminal/output.ts'

export const licenceNote = `XLA's plugin has the licence Apache-2.0. NVIDIA's libraries are proprietary, and by using them you accept their licences:
  CUDA, cuBLAS  https://docs.nvidia.com/cuda/eula/
  cuDNN         https://docs.nvidia.com/deeplearning/cudnn/latest/reference/eula.html`

/** A script may have a terminal, but no user. In ms. */
const answerMs = 300_000

/** Shows the notice even with `--quiet`. @throws {ConfigError} unless the user agrees on a terminal */
export async function askToAccept(notice: string, output: Output): Promise<void> {
  output.fail(notice)
  const refusal = (got: string): ConfigError =>
    new ConfigError(faultText("install: NVIDIA's licences are not accepted", 'the answer yes', got, 'to accept them, add --yes'))
  if (output.stderr.isTTY !== true || !process.stdin.isTTY) throw refusal('no terminal')
  output.stderr.write('Accept the licences, and download? [y/N] ')
  const answer = await readLine()
  if (!/^y(es)?$/i.test(answer)) throw refusal(answer === '' ? 'none' : `'${answer}'`)
}

/** The terminal edits the line itself, so Ctrl-C ends the process as usual. */
async function readLine(): Promise<string> {
  const lines = createInterface({ input: process.stdin, terminal: false, signal: AbortSignal.timeout(answerMs) })
  try {
    for await (const line of lines) return line.trim()
    return ''
  } finally {
    lines.close()
  }
}
