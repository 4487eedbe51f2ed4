// An HTTP service for a network that was trained on a table: POST a JSON list of rows to get their classes.
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { loadModel, TuttiError } from 'tutti'

export function createService(path: string) {
  let model = loadModel(path)

  const server = createServer(async (request, response) => {
    response.setHeader('content-type', 'application/json')
    try {
      const rows = (await json(request)) as Record<string, number | string | null>[]
      const current = model // replaceModel may run during the next await
      const { labels, probabilities = [] } = await current.predict(rows)
      response.end(JSON.stringify({ labels, classes: current.classes, probabilities: Array.from(probabilities) }))
    } catch (error) {
      const isBadInput = error instanceof SyntaxError || (error instanceof TuttiError && ['DATA', 'SHAPE', 'CONFIG'].includes(error.code))
      response.statusCode = isBadInput ? 400 : 500
      response.end(JSON.stringify({ error: (error as Error).message }))
    }
  })

  /** If the new file cannot be loaded, this throws and the old model stays. */
  async function replaceModel(newPath: string): Promise<void> {
    const old = model
    model = loadModel(newPath)
    await old.close()
  }

  return { server, replaceModel }
}
