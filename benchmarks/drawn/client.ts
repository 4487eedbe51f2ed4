/** `client.ts RECORDS COMMAND…` starts a server, whose last argument becomes a free port, and sends it 500 requests of one row. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { setTimeout } from 'node:timers/promises'

const [file, program, ...args] = process.argv.slice(2) as [string, string, ...string[]]
const probe = createServer().listen(0, '127.0.0.1')
await once(probe, 'listening')
const { port } = probe.address() as AddressInfo
await probe[Symbol.asyncDispose]()

using server = spawn(program, [...args, `${port}`], { stdio: 'ignore' })
const records = JSON.parse(readFileSync(file, 'utf8')) as object[]
const send = (at: number) =>
  fetch(`http://127.0.0.1:${port}/predict`, { method: 'POST', body: JSON.stringify([records[at % records.length]]) })

while (!(await send(0).catch(() => undefined))) {
  if (server.exitCode !== null) throw new Error(`${program} has ended with the code ${server.exitCode}`)
  await setTimeout(20)
}
for (let request = 1; request < 500; request++) {
  const response = await send(request)
  const text = await response.text()
  if (!response.ok) throw new Error(text)
}
