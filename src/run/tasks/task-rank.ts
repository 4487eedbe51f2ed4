import { deflateRawSync } from 'node:zlib'
import { collectGarbage } from '../../base/memory/collect-garbage.ts'
import { freeUnusedPages } from '../../base/memory/pages.ts'
import { thisWorker } from '../../data/splits/this-worker.ts'
import type { RankModule } from '../../fabric/launch.ts'
import type { Outcome, ToWorker } from './messages.ts'
import { TaskServer } from './task-server.ts'

const idleMs = 200

function tidy(): void {
  collectGarbage('all')
  // The first collection frees its arrays in the background, and the second waits for that.
  collectGarbage('young')
  freeUnusedPages()
}

/** A task worker on `mpi` or `hybrid`. It waits for the driver outside MPI, so it needs no processor time while it is idle. */
export const rankModule: RankModule<{ readonly firstId: number; readonly threadsPerProcess: number; readonly isLocal: boolean }, void> = {
  *run(own) {
    thisWorker.place = { worker: own.placesOnHost[own.localRank]!, ofProcess: own.placesOnHost }
    const server = new TaskServer(own.job.firstId + own.rank, 1 / own.job.threadsPerProcess, (message) => {
      tidying.refresh()
      own.emit(own.job.isLocal || message.type !== 'results' ? message : { ...message, outcomes: message.outcomes.map(deflated) })
    })
    // An idle thread would keep its garbage, while the processes that train need the memory of its host.
    const tidying = setTimeout(tidy, idleMs).unref()
    for (;;) {
      const messages = (yield own.ask(own.rank)) as readonly ToWorker[]
      tidying.refresh()
      for (const message of messages) server.receive(message)
    }
  },
}

/** Compresses results of the size of samples and summaries. Larger ones are predictions, which would cost the driver too much time. */
function deflated(outcome: Outcome): Outcome {
  if (!('bytes' in outcome) || outcome.bytes.length < 2 ** 10 || outcome.bytes.length > 2 ** 19) return outcome
  return { bytes: deflateRawSync(outcome.bytes, { level: 3 }), isDeflated: true }
}
