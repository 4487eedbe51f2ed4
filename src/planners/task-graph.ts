import { Heap } from '../heap.ts'

/** Something that a device is busy with for a while. */
export interface Task {
  readonly device: number
  readonly seconds: number
  /** Of equally ready tasks the one that was added first runs first, so that the same graph always takes as long. */
  readonly place: number
  readonly next: Task[]
  waitsFor: number
  readyAt: number
}

/** Tasks that wait for others. Every device does one at a time, in the order in which they are ready. */
export class TaskGraph {
  readonly #devices: number
  readonly #tasks: Task[] = []

  /** @param devices - How many there are; links are devices, too */
  constructor(devices: number) {
    this.#devices = devices
  }

  get size(): number {
    return this.#tasks.length
  }

  /** @param after - What must have ended before */
  add(device: number, seconds: number, after: readonly Task[] = []): Task {
    const task: Task = { device, seconds, place: this.#tasks.length, next: [], waitsFor: after.length, readyAt: 0 }
    for (const each of after) each.next.push(task)
    this.#tasks.push(task)
    return task
  }

  /** Simulates the graph, once. @returns Seconds until the last task has ended */
  run(): number {
    const freeAt = new Float64Array(this.#devices)
    const queue = new Heap(isBefore)
    for (const task of this.#tasks) if (task.waitsFor === 0) queue.push(task)
    let last = 0
    // Whatever becomes ready does so no earlier than the task that it waited for: tasks leave the queue in the order in which devices do them.
    for (let task = queue.pop(); task !== undefined; task = queue.pop()) {
      const end = Math.max(task.readyAt, freeAt[task.device]) + task.seconds
      freeAt[task.device] = end
      last = Math.max(last, end)
      for (const next of task.next) {
        next.readyAt = Math.max(next.readyAt, end)
        if (--next.waitsFor === 0) queue.push(next)
      }
    }
    return last
  }
}

function isBefore(a: Task, b: Task): boolean {
  return a.readyAt < b.readyAt || (a.readyAt === b.readyAt && a.place < b.place)
}
