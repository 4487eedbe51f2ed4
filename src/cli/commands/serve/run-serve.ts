import { once } from 'node:events'
import { packageVersion } from '../../../base/files/versions.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { failureLine } from '../../terminal/failure.ts'
import { refuseFlags } from '../predict/answering.ts'
import { type Routes, startServer } from './http-server.ts'
import { inferenceRoutes } from './inference-protocol.ts'
import { parseBody, rowsIn } from './request-rows.ts'
import type { ServeFlags } from './serve.ts'
import { openServed } from './served-model.ts'

/** Runs `tutti serve` until an interrupt. */
export async function runServe(from: string, flags: ServeFlags, { output, interrupts }: CommandContext): Promise<void> {
  await using model = await openServed(from, flags, output)
  // This compiles the model before the server is ready. The model may reject made-up values, and its outputs are then unknown.
  const [first] = (await model.answer(model.example).catch(() => undefined))?.predictions ?? []
  if (first && !('probabilityOf' in first))
    refuseFlags(flags, ['probabilityOf'], from, 'a classifier with a probability for each class', 'another model')
  const routes: Routes = {
    'GET /': () => ({ model: model.name, version: packageVersion(), route: 'POST /predict', example: model.example }),
    async 'POST /predict'(body, { headers }) {
      const given = headers['content-type']?.startsWith('image/') ? [body] : parseBody(body)
      const { predictions, notes } = await model.answer(rowsIn(given, model.inputs))
      return { model: model.name, rows: predictions.length, predictions, notes }
    },
    ...inferenceRoutes(model, flags.name, first),
  }
  using stop = interrupts().listen('the open requests', 'finishing')
  await using server = await startServer(routes, flags, (error) => output.fail(`tutti: ${failureLine(error)}`))
  output.printJsonLines()
  output.result({ model: model.name, url: server.url }, () => `serving ${model.name} at ${server.url}/predict`)
  output.note(`${server.url} shows an example of a request; Ctrl-C stops the server`)
  if (!stop.signal.aborted) await once(stop.signal, 'abort')
}
