import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { expect } from 'vitest'

/** Starts `tutti serve` on a free port. The caller kills `child`. */
export async function serve(...args: string[]) {
  const child = spawn(process.execPath, [join(import.meta.dirname, '../../dist/cli/main.js'), 'serve', ...args, '--port', '0', '--json'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const { url, error } = JSON.parse(String((await once(child.stdout, 'data'))[0]))
  expect(error).toBeUndefined()
  async function post(body: unknown, path = '/predict', headers = {}) {
    const isRaw = typeof body === 'string' || body instanceof Buffer
    const response = await fetch(url + path, { method: 'POST', body: isRaw ? body : JSON.stringify(body), headers })
    return { status: response.status, ...((await response.json()) as ReturnType<typeof JSON.parse>) }
  }
  return { child, url, post }
}
