/** The code that a thread loads when it gets a seat (seat.ts). */
import { deflateRawSync } from 'node:zlib'
import { collectGarbage } from '../../base/memory/collect-garbage.ts'
import { freeUnusedPages } from '../../base/memory/pages.ts'
import { isInRun } from '../../base/memory/run-scope.ts'
import { type Line, type Outcome, sendUp, type ToWorker, type WorkerSpec } from './messages.ts'
import { TaskServer } from './task-server.ts'

const idleMs = 200

export function takeTasks(spec: WorkerSpec & Line): void {
  // An idle process would keep its garbage, while the run needs the memory of its host.
  const tidying = spec.process && setTimeout(tidy, idleMs).unref()
  const compresses = spec.process?.isLocal === false
  const server = new TaskServer(spec, (message) => {
    tidying?.refresh()
    sendUp(spec, compresses && message.type === 'results' ? { ...message, outcomes: message.outcomes.map(deflated) } : message)
  })
  spec.port.on('message', (message: ToWorker | 'close' | undefined) => {
    if (message === undefined) return
    tidying?.refresh()
    if (message === 'close') void server.close().then(() => sendUp(spec, 'closed'))
    else server.receive(message)
  })
  // The thread must end when a run tells it to.
  spec.port.unref()
  sendUp(spec, 'started')
}

function tidy(): void {
  if (isInRun()) return
  collectGarbage('all')
  // The first collection frees its arrays in the background, and the second waits for that.
  collectGarbage('young')
  freeUnusedPages()
}

/** Compresses results of the size of samples and summaries. Larger ones are predictions, which would cost the driver too much time. */
function deflated(outcome: Outcome): Outcome {
  if (!('bytes' in outcome) || outcome.bytes.length < 2 ** 10 || outcome.bytes.length > 2 ** 19) return outcome
  return { bytes: deflateRawSync(outcome.bytes, { level: 3 }), isDeflated: true }
}
