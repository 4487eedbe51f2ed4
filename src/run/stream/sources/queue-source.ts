import { MessageBroker } from '../../../fabric/broker/message-broker.ts'
import { objectIn } from '../../../base/files/object-in.ts'
import { Subscription } from './subscription.ts'
import type { Piece, Source } from './source.ts'

/**
 * Reads an existing AMQP queue. A message holds one or more whole lines.
 * @param rows - The number of rows that the run needs (default: no limit)
 * @throws {TransportError} if the broker refuses
 */
export async function queueSource(url: string, name: string, rows: number | undefined, signal: AbortSignal): Promise<Source> {
  const broker = await MessageBroker.connect(url, { signal })
  const queue = new Subscription(broker, name, rows ?? Number.POSITIVE_INFINITY)
  await queue.takeMore().catch(async (error: unknown) => {
    await broker.close()
    throw error
  })

  async function* pieces(): AsyncGenerator<Piece> {
    for (let isFirst = true; ; isFirst = false) {
      const message = await broker.receive({ signal })
      if (message === undefined) return
      const bytes = inOneLine(message.body)
      if (isFirst) await queue.begin(Buffer.from(bytes).toString().trim().split('\n').length, message.isRedelivered)
      yield { kind: 'message', bytes, onRead: (numRows, lastRow) => queue.read(message, numRows, lastRow) }
    }
  }

  return { name, pieces: pieces(), saysIdle: false, continues: false, mostRows: rows, queue, [Symbol.asyncDispose]: () => broker.close() }
}

/** Removes the line breaks of one indented JSON object. */
function inOneLine(body: Uint8Array): Uint8Array {
  const isIndented = body[0] === 0x7b && body.includes(10) && objectIn(Buffer.from(body).toString()) !== undefined
  return isIndented ? body.filter((byte) => byte !== 10) : body
}
