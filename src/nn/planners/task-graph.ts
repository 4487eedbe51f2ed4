import { Heap } from '../../base/heap.ts'

/** A piece of work that occupies a device for some time. */
export interface Task {
  readonly device: number
  readonly seconds: number
  /** The order in which the task was added. It breaks ties between ready tasks, so the simulation is deterministic. */
  readonly place: number
  readonly next: Task[]
  waitsFor: number
  readyAt: number
}

/** A graph with more tasks is not simulated, and counts as infinitely slow. */
export const largestGraph = 2e6

/** Tasks with dependencies. Each device or link runs one task at a time, in the order in which they become ready. */
export class TaskGraph {
  readonly #tasks: Task[] = []

  get size(): number {
    return this.#tasks.length
  }

  /** @param after - The tasks that must finish first */
  add(device: number, seconds: number, after: readonly Task[] = []): Task {
    const task: Task = { device, seconds, place: this.#tasks.length, next: [], waitsFor: after.length, readyAt: 0 }
    for (const each of after) each.next.push(task)
    this.#tasks.push(task)
    return task
  }

  /** Simulates the graph. Call it only once. @returns The seconds until the last task has finished */
  run(): number {
    if (this.size > largestGraph) return Number.POSITIVE_INFINITY
    const freeAt = new Map<number, number>()
    const queue = new Heap(isBefore)
    for (const task of this.#tasks) if (task.waitsFor === 0) queue.push(task)
    let last = 0
    // A task never becomes ready before a task that it depends on, so tasks leave the queue in the order in which the devices run them.
    for (let task = queue.pop(); task !== undefined; task = queue.pop()) {
      const end = Math.max(task.readyAt, freeAt.get(task.device) ?? 0) + task.seconds
      freeAt.set(task.device, end)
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
