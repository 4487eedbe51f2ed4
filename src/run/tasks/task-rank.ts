import type { RankModule } from '../../fabric/launch.ts'
import type { ToWorker } from './messages.ts'
import { TaskServer } from './task-server.ts'

/** A task worker on `mpi` or `hybrid`. It waits for the driver outside MPI, so it needs no processor time while it is idle. */
export const rankModule: RankModule<{ readonly firstId: number; readonly threadsPerProcess: number }, void> = {
  *run(own) {
    const server = new TaskServer(own.job.firstId + own.rank, 1 / own.job.threadsPerProcess, (message) => own.emit(message))
    for (;;) {
      const messages = (yield own.ask(own.rank)) as readonly ToWorker[]
      for (const message of messages) server.receive(message)
    }
  },
}
