/** An HTTP server for routes that answer with JSON. A request that fails gets a status and one line, and affects no other. */
import type { IncomingHttpHeaders } from 'node:http'
import { Worker } from 'node:worker_threads'
import { ConfigError, TuttiError } from '../../../base/errors.ts'
import { asErrorOf } from '../../../workflows/flags.ts'

/** @param signal - Is aborted when the client has gone */
export type Action = (body: Buffer, headers: IncomingHttpHeaders, signal: AbortSignal) => unknown

/** The keys have a method and a path, such as `POST /predict`. */
export interface Routes {
  /** The answers that never change. */
  readonly facts: Readonly<Record<string, object>>
  readonly actions: Readonly<Record<string, Action>>
}

export interface HttpSetup extends Pick<Routes, 'facts'> {
  readonly host: string
  readonly port: number
  readonly actions: readonly string[]
}

export interface Reply {
  readonly status: number
  readonly body: string | Uint8Array
}

interface Request {
  readonly id: number
  readonly route: string
  readonly headers: IncomingHttpHeaders
  readonly body: Uint8Array
}

export type FromClients =
  | { readonly kind: 'listening'; readonly port: number }
  | { readonly kind: 'failed'; readonly cause: string }
  | ({ readonly kind: 'request' } & Request)
  | { readonly kind: 'gone'; readonly id: number }
  | { readonly kind: 'closed' }

export type ToClients = ({ readonly kind: 'reply'; readonly id: number } & Reply) | { readonly kind: 'close' }

const utf8 = new TextEncoder()

/**
 * Disposing the result finishes the open requests.
 * @param onFault - Receives the errors that are not the fault of a request
 */
export async function startServer(
  { facts, actions }: Routes,
  { host, port }: { readonly host: string; readonly port: number },
  onFault: (error: unknown) => void,
): Promise<AsyncDisposable & { readonly url: string }> {
  const workerData: HttpSetup = { host, port, facts, actions: Object.keys(actions) }
  const thread = new Worker(new URL('./http-thread.js', import.meta.url), { workerData, execArgv: [] })
  const tell = (message: ToClients, transfer: ArrayBuffer[] = []): void => thread.postMessage(message, transfer)
  const running = new Map<number, AbortController>()

  async function handle({ id, route, headers, body }: Request): Promise<void> {
    const { signal } = running.getOrInsertComputed(id, () => new AbortController())
    let status = 200
    let text: string
    try {
      text = JSON.stringify(await actions[route]!(Buffer.from(body.buffer), headers, signal))
    } catch (thrown) {
      const error = asErrorOf('serve', thrown)
      status = signal.aborted || (error instanceof TuttiError && error.isUsage) ? 400 : 500
      if (status === 500) onFault(error)
      text = JSON.stringify({ error: status === 500 ? 'serve: internal error (see the log of the server)' : (error as Error).message })
    }
    running.delete(id)
    const bytes = utf8.encode(text)
    tell({ kind: 'reply', id, status, body: bytes }, [bytes.buffer])
  }

  const started = Promise.withResolvers<number>()
  const closed = Promise.withResolvers<void>()
  let isListening = false
  thread.on('message', (message: FromClients) => {
    if (message.kind === 'request') handle(message).catch(onFault)
    else if (message.kind === 'gone') running.get(message.id)?.abort()
    else if (message.kind === 'listening') started.resolve(message.port)
    else if (message.kind === 'closed') closed.resolve()
    else if (isListening) onFault(new Error(`serve: a connection failed with ${message.cause}`))
    else started.reject(cannotListen(host, port, message.cause))
  })
  await using stack = new AsyncDisposableStack()
  stack.defer(async () => void (await thread.terminate()))
  const url = `http://${host.includes(':') ? `[${host}]` : host}:${await started.promise}`
  isListening = true
  stack.defer(async () => {
    tell({ kind: 'close' })
    await closed.promise
    for (const work of running.values()) work.abort()
  })
  return Object.assign(stack.move(), { url })
}

function cannotListen(host: string, port: number, code: string): ConfigError {
  const fix = code === 'EADDRINUSE' || code === 'EACCES' ? 'choose another --port' : 'check --host'
  return new ConfigError(`serve: cannot listen on ${host}:${port} — expected a free port of this machine, got ${code} (${fix})`)
}
