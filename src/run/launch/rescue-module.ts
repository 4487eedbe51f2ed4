/** A rank module that sends the driver the files that survivors have left on one host. */
import { basename, join } from 'node:path'
import { DriverFiles } from '../../engine/checkpoint/driver-files.ts'
import { chunkBytes } from '../../engine/checkpoint/file-server.ts'
import { type Attempt, disk } from '../../engine/checkpoint/folder-files.ts'
import { finishedRescues, rescueFolder } from '../../engine/checkpoint/rescue.ts'
import type { RankModule } from '../../fabric/launch.ts'
import { askBlocking } from '../../fabric/launchers/blocking-question.ts'

export const rankModule: RankModule<Attempt, void> = {
  *run({ job, emit }) {
    emit('started')
    yield sendRescues(job)
  },
}

async function sendRescues({ dir, id }: Attempt): Promise<void> {
  for (const { path } of await finishedRescues(rescueFolder(dir), id)) {
    const source = disk.open(path)
    await new DriverFiles(askBlocking).offer(join(dir, basename(path)), function* (file) {
      for (let at = 0; at < source.size; at += chunkBytes) {
        const chunk = new Uint8Array(Math.min(chunkBytes, source.size - at))
        source.copy(at, chunk)
        yield file.write(chunk)
      }
      file.finish()
    })
    source.close()
  }
}
