/** `ProcessInfo.ask` for synchronous code on a rank thread. The control thread passes the question on, and wakes the rank thread. */
import { MessageChannel, parentPort, receiveMessageOnPort } from 'node:worker_threads'
import { errorFromJSON, errorToJSON } from '../../base/errors.ts'
import type { ProcessInfo } from '../launch.ts'

export interface BlockingQuestion {
  readonly type: 'blockingQuestion'
  readonly question: unknown
  /** A `MessagePort`. Public types reach this one, and must not need the types of Node. */
  readonly port: { postMessage(answer: unknown): void; close(): void }
  readonly isAnswered: Int32Array
}

/** Sends a question at once. A view in it is copied with its whole buffer. @returns a function that blocks until it has the answer */
export function askBlocking(question: unknown): () => unknown {
  const { port1: own, port2: port } = new MessageChannel()
  const isAnswered = new Int32Array(new SharedArrayBuffer(4))
  parentPort?.postMessage({ type: 'blockingQuestion', question, port, isAnswered } satisfies BlockingQuestion, [port])
  return () => {
    Atomics.wait(isAnswered, 0, 0)
    const { answer, error } = receiveMessageOnPort(own)?.message ?? {}
    own.close()
    if (error) throw errorFromJSON(error)
    return answer
  }
}

/** Runs on the control thread. */
export async function relayQuestion({ question, port, isAnswered }: BlockingQuestion, process: ProcessInfo): Promise<void> {
  try {
    port.postMessage({ answer: await process.ask(question) })
  } catch (error) {
    port.postMessage({ error: errorToJSON(error) })
  }
  Atomics.store(isAnswered, 0, 1)
  Atomics.notify(isAnswered, 0)
}
