import { MessageChannel, Worker } from 'node:worker_threads'
import { PeerLostError } from '../../base/errors.ts'
import { type Crew, type SupervisorData, sendUp } from './messages.ts'

/** Task workers on threads of the driver's process. */
export function threadCrew(data: SupervisorData): Crew {
  const threads = new Set<Worker>()
  let numStarted = 0

  function startThread() {
    const [id, { port1, port2 }] = [numStarted++, new MessageChannel()]
    const workerData = { id, port: port2, bell: data.bell }
    const thread = new Worker(new URL('./task-thread.js', import.meta.url), { workerData, transferList: [port2], execArgv: [] })
    let cause = 'the end of its thread'
    threads.add(thread)
    thread.on('error', ({ message }: Error) => {
      cause = message
    })
    thread.on('exit', () => {
      threads.delete(thread)
      const error = new PeerLostError(`rank ${id} lost — expected all workers to finish, got: ${cause}`, { ranks: [id] })
      sendUp(data, { type: 'lost', ids: [id], error: error.toJSON() })
    })
    return { id, port: port1 }
  }

  return {
    start: () => sendUp(data, { type: 'started', workers: Array.from({ length: data.settings.workers! - threads.size }, startThread) }),
    async stop() {
      // Terminating a thread inside native code would abort the process, so each thread ends by itself.
      await Promise.all(Array.from(threads, (thread) => new Promise((resolve) => thread.on('exit', resolve).postMessage('exit'))))
    },
  }
}
