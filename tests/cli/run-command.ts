import { runCli } from '../../dist/cli/program.js'

/** The exit code and output of a command. */
export interface Ended {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

/** Runs a command in this process and collects its output. */
export async function tutti(...args: string[]): Promise<Ended> {
  const printed = { stdout: '', stderr: '' }
  const sink = (name: keyof typeof printed) => ({
    write: (text: string) => {
      printed[name] += text
    },
  })
  const exitCode = await runCli(args, {
    stdout: sink('stdout'),
    stderr: sink('stderr'),
    endNow: () => {
      throw new Error('ended')
    },
  })
  return { exitCode, ...printed }
}
