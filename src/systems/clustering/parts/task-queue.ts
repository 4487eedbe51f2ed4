/**
 * A queue of tasks and a queue of replies. Rank 0 publishes tasks. Each other worker takes one at a time, publishes its reply, and only then
 * acknowledges the task. So the task of a lost worker is delivered again, and rank 0 may get a reply twice.
 *
 * With the URL of a broker, the queues are there, and the fabric only starts and ends the workers. Without it, rank 0 keeps the queues.
 * Unlike `Pool`, the queue writes no journal, so it suits many short rounds of tasks.
 */
import { randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { type Delivery, MessageBroker } from '../../../fabric/broker/message-broker.ts'
import { defineRecord, type RecordOf } from '../../../engine/roles/records.ts'
import { type Site, type Task, waitFor } from '../../../engine/roles/role.ts'
import { defineMessages } from '../../../engine/roles/typed-messages.ts'

/** A task or its reply. `round` and `number` identify the task. */
const fields = { round: 'int32', number: 'int32', isRedelivered: 'boolean', body: 'uint8[]' } as const
const envelope = defineRecord('task', fields)
const messages = defineMessages({ task: fields, reply: fields, start: { name: 'text' }, ready: {}, end: {} }, 351)

type Envelope = RecordOf<typeof fields>

/** Computes the reply to a task. It must return the same bytes on every worker. */
export type AnswerTask = (task: Uint8Array) => Uint8Array

/** Like {@link AnswerTask}, but it yields during long work, so that the worker can send heartbeats to the broker. */
export type AnswerInSlices = (task: Uint8Array) => Generator<void, Uint8Array>

type Answer = AnswerTask | AnswerInSlices

function* replyTo(task: Uint8Array, answer: Answer): Task<Uint8Array> {
  const work = answer(task)
  if (!('next' in work)) return work
  for (let slice = work.next(); ; slice = work.next()) {
    if (slice.done) return slice.value
    yield* waitFor(setImmediate())
  }
}

/** Holds the queues: either the fabric or a message broker. */
interface Carrier {
  publish(tasks: readonly Envelope[]): Task
  nextReply(): Task<Envelope>
  /** Is called after the workers were told to end. */
  close?(): Task
}

/** Rank 0's side. The other workers call {@link serveTasks}. If there are none, or all are lost, rank 0 answers the tasks itself. */
export class TaskQueue {
  readonly #carrier: Carrier
  #round = 0
  /** The number of replies to tasks that were delivered again. */
  redelivered = 0

  /**
   * Opens the queues, runs `lead`, and ends the other workers.
   * @param url - The URL of a broker; undefined to use the messages of the fabric
   */
  static *lead<R>(site: Site, url: string | undefined, answer: Answer, lead: (queue: TaskQueue) => Task<R>): Task<R> {
    const broker = url === undefined ? undefined : yield* waitFor(MessageBroker.connect(url))
    try {
      const carrier = broker ? yield* brokerCarrier(site, broker, answer) : fabricCarrier(site, answer)
      const result = yield* lead(new TaskQueue(carrier))
      for (const to of workersOf(site)) yield* messages.on(site).send(to, 'end')
      if (carrier.close) yield* carrier.close()
      return result
    } finally {
      if (broker) yield* waitFor(broker.close())
    }
  }

  private constructor(carrier: Carrier) {
    this.#carrier = carrier
  }

  /** Publishes tasks, and returns one reply for each, in the order of the tasks. */
  *all(tasks: readonly Uint8Array[]): Task<Uint8Array[]> {
    const round = this.#round++
    yield* this.#carrier.publish(tasks.map((body, number) => ({ round, number, isRedelivered: false, body })))
    const replies = new Map<number, Uint8Array>()
    while (replies.size < tasks.length) {
      const reply = yield* this.#carrier.nextReply()
      if (reply.isRedelivered) this.redelivered++
      if (reply.round === round) replies.set(reply.number, reply.body)
    }
    return tasks.map((_, number) => replies.get(number) as Uint8Array)
  }
}

/** The workers' side of a {@link TaskQueue}: answers tasks until rank 0 has finished. */
export function* serveTasks(site: Site, url: string | undefined, answer: Answer): Task {
  const { send, receive } = messages.on(site)
  if (url !== undefined) return yield* serveFromBroker(site, url, answer)
  for (;;) {
    const message = yield* receive(['task', 'end'])
    if (message.kind === 'end') return
    yield* send(0, 'reply', { ...message, body: yield* replyTo(message.body, answer) })
  }
}

const workersOf = ({ worldSize, lost }: Site): number[] =>
  Array.from({ length: worldSize - 1 }, (_, i) => 1 + i).filter((rank) => !lost.has(rank))

function fabricCarrier(site: Site, answer: Answer): Carrier {
  const { send, receive } = messages.on(site)
  const waiting: Envelope[] = []
  const unacknowledged = new Map<number, Envelope>()

  function* deliver(): Task {
    for (const to of workersOf(site)) {
      const task = unacknowledged.has(to) ? undefined : waiting.shift()
      if (task === undefined) continue
      unacknowledged.set(to, task)
      yield* send(to, 'task', task)
    }
  }

  return {
    *publish(tasks) {
      for (const task of tasks) waiting.push(task)
      yield* deliver()
    },
    *nextReply() {
      while (unacknowledged.size > 0) {
        const message = yield* receive(['reply', 'lost'])
        const task = unacknowledged.get(message.from)
        unacknowledged.delete(message.from)
        if (message.kind === 'lost' && task) waiting.unshift({ ...task, isRedelivered: true })
        yield* deliver()
        if (message.kind === 'reply') return message
      }
      const task = waiting.shift() as Envelope
      return { ...task, body: yield* replyTo(task.body, answer) }
    },
  }
}

/** A worker waits this long for the broker before it checks the fabric, in ms. */
const waitMs = 5

/** The broker deletes the queues of a failed run after this time, in ms. */
const expiresMs = 600_000

const queuesOf = (name: string) => ({ tasks: `tutti.${name}.tasks`, replies: `tutti.${name}.replies` })

/** Lets the other workers run on `virtual`, where a wait for the broker stops them all. @returns whether rank 0 has finished */
function* idle(site: Site): Task<boolean> {
  site.advance(waitMs / 1000)
  return (yield* messages.on(site).poll('end')) !== undefined
}

function* brokerCarrier(site: Site, broker: MessageBroker, answer: Answer): Task<Carrier> {
  const { send, receive } = messages.on(site)
  function* awaitWorkers(): Task {
    for (const missing = new Set(workersOf(site)); missing.size > 0;) missing.delete((yield* receive(['ready', 'lost'])).from)
  }

  const name = randomUUID()
  const queues = queuesOf(name)
  for (const queue of Object.values(queues)) yield* waitFor(broker.declare(queue, { expiresMs }))
  yield* waitFor(broker.consume(queues.replies, { prefetch: 1000 }))
  for (const to of workersOf(site)) yield* send(to, 'start', { name })
  yield* awaitWorkers()
  let isAlone = false
  return {
    *publish(tasks) {
      yield* waitFor(Promise.all(tasks.map((task) => broker.publish(queues.tasks, envelope.encode(task)))))
    },
    *nextReply() {
      for (;;) {
        if (!isAlone && workersOf(site).length === 0) {
          isAlone = true
          yield* waitFor(broker.consume(queues.tasks, { prefetch: 1 }))
        }
        const delivery = yield* waitFor(broker.receive({ timeoutMs: waitMs }))
        if (delivery === undefined) yield* idle(site)
        else if (delivery.queue === queues.tasks) yield* answerDelivery(site, broker, queues.replies, delivery, answer)
        else {
          delivery.ack()
          return envelope.decode(delivery.body)
        }
      }
    },
    *close() {
      yield* awaitWorkers()
      // Deleting a queue would fail the connections that still consume it.
      yield* waitFor(broker.stopConsuming())
      for (const queue of Object.values(queues)) yield* waitFor(broker.delete(queue))
    },
  }
}

function* answerDelivery(site: Site, broker: MessageBroker, replies: string, delivery: Delivery, answer: Answer): Task {
  const task = envelope.decode(delivery.body)
  const reply = envelope.encode({ ...task, isRedelivered: delivery.isRedelivered, body: yield* replyTo(task.body, answer) })
  yield* waitFor(broker.publish(replies, reply))
  delivery.ack()
  yield* site.countTraffic({ from: 0, to: site.rank, bytes: delivery.body.length }, 'broker')
  yield* site.countTraffic({ from: site.rank, to: 0, bytes: reply.length }, 'broker')
}

function* serveFromBroker(site: Site, url: string, answer: Answer): Task {
  const { send, receive, receiveWithin } = messages.on(site)
  const queues = queuesOf((yield* receive('start')).name)
  const broker = yield* waitFor(MessageBroker.connect(url))
  try {
    yield* waitFor(broker.consume(queues.tasks, { prefetch: 1 }))
    yield* send(0, 'ready')
    for (;;) {
      const delivery = yield* waitFor(broker.receive({ timeoutMs: waitMs }))
      // Injected faults count the waits of the fabric, but not its polls. So they hit a worker while it has a task.
      if (delivery ? yield* receiveWithin(0, 'end') : yield* idle(site)) break
      if (delivery) yield* answerDelivery(site, broker, queues.replies, delivery, answer)
    }
  } finally {
    yield* waitFor(broker.close())
  }
  yield* send(0, 'ready')
}
