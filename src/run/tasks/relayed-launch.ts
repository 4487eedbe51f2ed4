/**
 * A run on the processes of task workers is launched by the supervisor thread, which has their connections. Its listeners and signals stay
 * in the calling thread. Values are serialised, because posting a view would copy the whole buffer behind it.
 */
import { deserialize, serialize } from 'node:v8'
import type { MessagePort } from 'node:worker_threads'
import { type ErrorJSON, errorFromJSON, errorToJSON } from '../../base/errors.ts'
import type { Launch, LaunchOptions, LaunchResult } from '../../fabric/launch.ts'

const listenerNames = ['onEvent', 'onStall', 'onReplaced'] as const
const answererNames = ['answer', 'answerRank'] as const
const signalNames = ['signal', 'stopAtOnce'] as const

type Options = LaunchOptions<unknown>
type CallbackName = (typeof listenerNames | typeof answererNames)[number]

type ToCaller =
  /** A call with an id needs an answer. */
  | { readonly type: 'call'; readonly name: CallbackName; readonly args: readonly unknown[]; readonly id?: number }
  | { readonly type: 'ended'; readonly result: LaunchResult<unknown> }
  | { readonly type: 'thrown'; readonly error: ErrorJSON }

type ToLauncher =
  | { readonly type: 'answer'; readonly id: number; readonly answer: unknown }
  | { readonly type: 'abort'; readonly name: (typeof signalNames)[number] }

/** The options that are data. */
export function plainOptions(options: Options): Uint8Array {
  const others: readonly string[] = [...listenerNames, ...answererNames, ...signalNames]
  const plain = Object.entries(options).filter(([name]) => !others.includes(name))
  return serialize({ ...Object.fromEntries(plain), module: options.module.href })
}

/** Runs in the calling thread. @returns undefined if the other thread has ended */
export async function followLaunch(port: MessagePort, options: Options): Promise<LaunchResult<unknown> | undefined> {
  using stack = new DisposableStack()
  stack.defer(() => port.close())
  const send = (message: ToLauncher): void => port.postMessage(serialize(message))
  for (const name of signalNames) {
    const abort = (): void => send({ type: 'abort', name })
    if (options[name]?.aborted) abort()
    options[name]?.addEventListener('abort', abort)
    stack.defer(() => options[name]?.removeEventListener('abort', abort))
  }

  let callerError: ErrorJSON | undefined
  const call = async ({ name, args, id }: Extract<ToCaller, { type: 'call' }>): Promise<void> => {
    try {
      const answer = (options[name] as ((...args: readonly unknown[]) => unknown) | undefined)?.(...args)
      if (id !== undefined) send({ type: 'answer', id, answer: await answer })
    } catch (error) {
      callerError ??= errorToJSON(error)
      send({ type: 'abort', name: 'stopAtOnce' })
    }
  }
  const result = await new Promise<LaunchResult<unknown> | undefined>((resolve, reject) => {
    port.on('close', () => resolve(undefined))
    port.on('message', (bytes: Uint8Array) => {
      const message = deserialize(bytes) as ToCaller
      if (message.type === 'call') void call(message)
      else if (message.type === 'ended') resolve(message.result)
      else reject(errorFromJSON(message.error))
    })
  })
  // As in any run, the first cause counts.
  return result && callerError && (result.error?.code ?? 'ABORT') === 'ABORT' ? { ...result, error: callerError } : result
}

/** Runs in the launching thread. It never rejects. */
export async function serveLaunch(port: MessagePort, plain: Uint8Array, launch: Launch): Promise<void> {
  const send = (message: ToCaller): void => port.postMessage(serialize(message))
  const controllers = { signal: new AbortController(), stopAtOnce: new AbortController() }
  const asked = new Map<number, (answer: unknown) => void>()
  let numAsked = 0
  port.on('message', (bytes: Uint8Array) => {
    const message = deserialize(bytes) as ToLauncher
    if (message.type === 'abort') return controllers[message.name].abort()
    asked.get(message.id)?.(message.answer)
    asked.delete(message.id)
  })
  const listeners = listenerNames.map((name) => [name, (...args: unknown[]) => send({ type: 'call', name, args })])
  const ask = (name: CallbackName, question: unknown) =>
    new Promise((resolve) => {
      asked.set(numAsked, resolve)
      send({ type: 'call', name, args: [question], id: numAsked++ })
    })
  const answerers = answererNames.map((name) => [name, (question: unknown) => ask(name, question)])
  const signals = signalNames.map((name) => [name, controllers[name].signal])
  try {
    const options = deserialize(plain)
    const result = await launch({
      ...options,
      module: new URL(options.module),
      ...Object.fromEntries([...listeners, ...answerers, ...signals]),
    })
    send({ type: 'ended', result })
  } catch (error) {
    send({ type: 'thrown', error: errorToJSON(error) })
  }
}
