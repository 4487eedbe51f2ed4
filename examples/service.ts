// An HTTP service for any saved model: POST a JSON list of rows to get their predictions.
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { load, TuttiError } from 'tutti'

const badInput = ['DATA', 'SHAPE', 'DTYPE', 'CONFIG']

export async function createService(path: string) {
  let model = await load(path)

  const server = createServer(async (request, response) => {
    response.setHeader('content-type', 'application/json')
    try {
      const rows = (await json(request)) as Record<string, number | string | null>[]
      response.end(JSON.stringify(await model.predictRows(rows)))
    } catch (error) {
      const isBadInput = error instanceof SyntaxError || (error instanceof TuttiError && badInput.includes(error.code))
      response.statusCode = isBadInput ? 400 : 500
      response.end(JSON.stringify({ error: (error as Error).message }))
    }
  })

  /** If the new file cannot be loaded, this throws and the old model stays. */
  async function replaceModel(newPath: string): Promise<void> {
    const next = await load(newPath)
    const old = model
    model = next
    await old.close()
  }

  return { server, replaceModel }
}
