import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'

/** The exit code and output of a program. */
export interface Ended {
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Runs a program asynchronously, so that tests can overlap: compilers and installers leave a core idle. */
export async function run(
  command: string,
  args: readonly string[],
  folder: string,
  more: Readonly<Record<string, string>> = {},
): Promise<Ended> {
  // The npm settings of the command that started the tests must not leak into the new project.
  const own = Object.entries(process.env).filter(([name]) => !/^npm_(config|lifecycle|package)/i.test(name))
  const child = spawn(command, args, { cwd: folder, env: { ...Object.fromEntries(own), ...more }, stdio: ['ignore', 'pipe', 'pipe'] })
  const [stdout, stderr, [status]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
  return { status: status as number | null, stdout, stderr }
}
