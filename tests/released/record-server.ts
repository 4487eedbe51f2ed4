/** Turns the answers of `tutti serve` into plain data, both for recording a release and for comparing with it. */
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { main, withoutWording } from './record.ts'

/** A POST request if it has a body, and otherwise a GET request. */
export interface Call {
  readonly path: string
  readonly body?: string | Buffer<ArrayBuffer>
  readonly headers?: Record<string, string>
}

async function send(url: string, { path, ...request }: Call): Promise<object> {
  const response = await fetch(url + path, { method: request.body === undefined ? 'GET' : 'POST', ...request })
  return { status: response.status, type: response.headers.get('content-type'), body: withoutWording(await response.json()) }
}

/** Starts a server in a folder, and returns its answer to each call. */
export async function served(args: string, calls: Readonly<Record<string, Call>>, cwd: string): Promise<Record<string, object>> {
  const command = [main, 'serve', ...args.split(' '), '--port', '0', '--json']
  const child = spawn(process.execPath, command, { cwd, stdio: ['ignore', 'pipe', 'ignore'] })
  try {
    let printed = ''
    for await (const line of createInterface(child.stdout)) {
      printed += line
      if (!line.includes('"url"')) continue
      const { url, ...start } = JSON.parse(line) as { url: string }
      const answers: Record<string, object> = { start }
      for (const [name, call] of Object.entries(calls)) answers[name] = await send(url, call)
      return answers
    }
    throw new Error(`tutti serve ${args} has not started: ${printed}`)
  } finally {
    child.kill('SIGKILL')
  }
}
