/**
 * The entry point of all fabric threads: rank threads, service threads and the single thread of `virtual`.
 * Between runs, the thread waits for messages from its control thread, and may take tasks. During a run, it blocks whenever its rank waits.
 */
import { parentPort } from 'node:worker_threads'
import { errorToJSON } from '../../base/errors.ts'
import { collectGarbage } from '../../base/memory/collect-garbage.ts'
import { inRunScope } from '../../base/memory/run-scope.ts'
import { sumOf } from '../../base/sums.ts'
import { warningScope } from '../../base/warn.ts'
import type { FromThread, ToThread } from './messages.ts'
import { deliverAnswer } from './open-questions.ts'
import { closeUsage } from './usage.ts'
import { forwardWarnings } from '../../base/forward-warnings.ts'

const port = parentPort
if (port === null) throw new Error('this file is the entry of a worker thread')
/** Whether this thread has started MPI. */
let isLeader = false
/** Smaller results are copied. After a thread has transferred an array, V8 checks every access to a typed array in its later work. */
const transferredBytes = 2 ** 24

function post(message: FromThread): void {
  const buffers = message.type === 'done' ? message.result.arrays.map(({ buffer }) => buffer as ArrayBuffer) : []
  port?.postMessage(message, sumOf(buffers.map(({ byteLength }) => byteLength)) > transferredBytes ? buffers : [])
}

port.on('message', (message: ToThread) => {
  handle(message).catch((error: unknown) => {
    post({ type: 'broken', error: errorToJSON(error) })
    if (message.type === 'begin') post({ type: 'parked' })
  })
})
post({ type: 'loaded' })

async function handle(message: ToThread): Promise<void> {
  switch (message.type) {
    case 'begin': {
      using _warnings = warningScope()
      forwardWarnings((text) => post({ type: 'warning', text }))
      const run = message.role === 'virtual' ? (await import('./run-virtual.ts')).runVirtual : (await import('./run-rank.ts')).runRank
      await inRunScope(() => run(message, post))
      // An MPI process runs `virtual` only to warm up, which counts for the run that follows, as it does on threads.
      if (!isLeader || message.role !== 'virtual') closeUsage()
      post({ type: 'parked' })
      return
    }
    case 'tasks':
      // If the module cannot be loaded, the thread ends with that error, which its owner sees.
      void import(message.moduleUrl).then(({ takeTasks }) => takeTasks(message.data))
      return
    case 'join':
    case 'comms': {
      isLeader = true
      const { mpiLeader } = await import('../mpi/mpi-leader.ts')
      await mpiLeader(message, post)
      return
    }
    case 'rankAnswer':
      deliverAnswer(message.rank, message.answer)
      return
    case 'tidy':
      collectGarbage('all')
      return
    case 'exit': {
      if (isLeader) {
        const { leaveMpi } = await import('../mpi/mpi-leader.ts')
        leaveMpi()
      }
      port?.close()
    }
  }
}
