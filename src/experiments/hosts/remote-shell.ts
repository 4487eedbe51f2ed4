/**
 * Replaces ssh between emulated hosts. It uses their network, so a cut link also interrupts it, and nothing else can reach it.
 *
 *   node remote-shell.js --serve ADDRESS FOLDER   the server of a host; FOLDER has its files `ready`, `down` and `before`
 *   node remote-shell.js ADDRESS COMMAND…         the client
 *
 * Both send lines of JSON: [kind, value].
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'

const port = 22
const send = (socket: Socket, kind: string, value = ''): boolean => socket.write(`${JSON.stringify([kind, value])}\n`)
const forward = (stream: Readable, socket: Socket, kind: string): Readable =>
  stream.on('data', (bytes: Buffer) => send(socket, kind, bytes.toString('base64')))

function receive(socket: Socket, handlers: Readonly<Record<string, (value: string) => unknown>>): void {
  const lines = createInterface({ input: socket }).on('error', () => {})
  lines.on('line', (line: string) => {
    // The last line of a killed client may be incomplete.
    const [kind = '', value = ''] = line.endsWith(']') ? (JSON.parse(line) as string[]) : []
    handlers[kind]?.(value)
  })
}

function answer(socket: Socket, folder: string): void {
  if (existsSync(`${folder}/down`)) return void socket.destroy()
  let child: ChildProcessWithoutNullStreams | undefined
  const start = (command: string): void => {
    child = spawn('unshare', ['--mount', '/bin/sh', '-c', `. ${folder}/before; ${command}`], { detached: true })
    child.stdin.on('error', () => {})
    forward(child.stdout, socket, 'stdout')
    forward(child.stderr, socket, 'stderr')
    child.on('close', (code) => send(socket, 'exit', String(code ?? 255)))
  }
  receive(socket, { start, stdin: (text) => child?.stdin.write(text, 'base64'), end: () => child?.stdin.end() })
  // Like sshd, the server closes the pipes of a lost client, and does not kill its command.
  socket.on('error', () => {})
  socket.on('close', () => {
    for (const pipe of child?.stdio ?? []) pipe?.destroy()
  })
}

function serve(address: string, folder: string): void {
  createServer({ noDelay: true }, (socket) => answer(socket, folder)).listen(port, address, () => writeFileSync(`${folder}/ready`, ''))
  // The host ends with the process that created it.
  process.stdin.on('end', () => process.exit()).resume()
}

function logIn(host: string, command: string): void {
  const fail = (reason: string): never => {
    process.stderr.write(`ssh: connect to host ${host} port ${port}: ${reason}\n`)
    process.exit(255)
  }
  const socket = connect({ host, port, noDelay: true, timeout: 5000 }, () => socket.setTimeout(0))
  socket.on('timeout', () => fail('Connection timed out'))
  socket.on('error', ({ code }: NodeJS.ErrnoException) => fail(String(code)))
  socket.on('close', () => fail('Connection closed'))
  send(socket, 'start', command)
  forward(process.stdin, socket, 'stdin').on('end', () => send(socket, 'end'))
  const printTo = (stream: Writable) => (text: string) => stream.write(text, 'base64')
  receive(socket, { stdout: printTo(process.stdout), stderr: printTo(process.stderr), exit: (code) => process.exit(Number(code)) })
}

const [first = '', ...rest] = process.argv.slice(2)
if (first === '--serve') serve(rest[0]!, rest[1]!)
else logIn(first, rest.join(' '))
