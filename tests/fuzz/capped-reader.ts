import { type ChildProcess, fork } from 'node:child_process'

/** A refusal is an error of tutti with one line. A fault is any other error, a crash, or a hang. */
export interface Outcome {
  readonly kind: 'result' | 'refusal' | 'fault'
  readonly text: string
}

const [mostBytes, mostCpuSeconds] = [2 ** 30, 15]
/** Ends a child that waits for ever without using the processor. */
const timeoutMs = 120_000

/** Opens files in a child process, with caps on its memory and on the time for each file. The name of a file selects the call. */
export class CappedReader {
  #child: ChildProcess | undefined
  #settle: (outcome: Outcome) => void = () => {}

  async open(path: string): Promise<Outcome> {
    this.#child ??= this.#start()
    const timer = setTimeout(() => this.close(), timeoutMs)
    const outcome = new Promise<Outcome>((resolve) => {
      this.#settle = resolve
    })
    this.#child.send(path, () => {})
    return await outcome.finally(() => clearTimeout(timer))
  }

  close(): void {
    this.#child?.kill('SIGKILL')
  }

  #start(): ChildProcess {
    const caps = [mostBytes, mostCpuSeconds].map(String)
    const child = fork(new URL('read-files.mjs', import.meta.url), caps, {
      execArgv: ['--expose-gc'],
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    })
    let complaint = ''
    child.stderr!.on('data', (text: Buffer) => {
      complaint = (complaint + text.toString()).slice(-1000)
    })
    child.on('message', (outcome) => this.#settle(outcome as Outcome))
    child.on('close', (code, signal) => {
      this.#child = undefined
      this.#settle({ kind: 'fault', text: `the process ended with ${signal ?? code}: ${complaint}` })
    })
    return child
  }
}
