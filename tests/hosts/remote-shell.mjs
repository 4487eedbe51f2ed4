// Replaces ssh between simulated hosts. It uses their network, so a cut link also interrupts it.
//   node remote-shell.mjs --serve ADDRESS FOLDER   the server of a host; FOLDER has its files `ready`, `down` and `before`
//   node remote-shell.mjs ADDRESS COMMAND…         the client
// Both send lines of JSON: [kind, value].
import { spawn } from 'node:child_process'
import { existsSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { createInterface } from 'node:readline'

const port = 22
const send = (socket, kind, value) => socket.write(`${JSON.stringify([kind, value])}\n`)
const forward = (stream, socket, kind) => stream.on('data', (bytes) => send(socket, kind, bytes.toString('base64')))

function receive(socket, handlers) {
  const lines = createInterface({ input: socket }).on('error', () => {})
  lines.on('line', (line) => {
    // The last line of a killed client may be incomplete.
    const [kind, value] = line.endsWith(']') ? JSON.parse(line) : []
    handlers[kind]?.(value)
  })
}

function session(socket, folder) {
  if (existsSync(`${folder}/down`)) return socket.destroy()
  let child
  const start = (command) => {
    child = spawn('unshare', ['--mount', '/bin/sh', '-c', `. ${folder}/before; ${command}`], { detached: true })
    child.stdin.on('error', () => {})
    forward(child.stdout, socket, 'stdout')
    forward(child.stderr, socket, 'stderr')
    child.on('close', (code) => send(socket, 'exit', code ?? 255))
  }
  receive(socket, { start, stdin: (text) => child.stdin.write(text, 'base64'), end: () => child.stdin.end() })
  // Like sshd, the server closes the pipes of a lost client, and does not kill its command.
  socket.on('error', () => {})
  socket.on('close', () => {
    for (const pipe of child?.stdio ?? []) pipe.destroy()
  })
}

function serve(address, folder) {
  createServer({ noDelay: true }, (socket) => session(socket, folder)).listen(port, address, () => writeFileSync(`${folder}/ready`, ''))
  // The host ends with the process that created it.
  process.stdin.on('end', () => process.exit()).resume()
}

function logIn(host, command) {
  const fail = (reason) => {
    process.stderr.write(`ssh: connect to host ${host} port ${port}: ${reason}\n`)
    process.exit(255)
  }
  const socket = connect({ host, port, noDelay: true, timeout: 5000 }, () => socket.setTimeout(0))
  socket.on('timeout', () => fail('Connection timed out'))
  socket.on('error', ({ code }) => fail(code))
  socket.on('close', () => fail('Connection closed'))
  send(socket, 'start', command)
  forward(process.stdin, socket, 'stdin').on('end', () => send(socket, 'end'))
  const printTo = (stream) => (text) => stream.write(text, 'base64')
  receive(socket, { stdout: printTo(process.stdout), stderr: printTo(process.stderr), exit: (code) => process.exit(code) })
}

const [first, ...rest] = process.argv.slice(2)
if (first === '--serve') serve(...rest)
else logIn(first, rest.join(' '))
