import type { ItemTask } from '../../../data/splits/task.ts'

/** Loads the code of all models on a worker, which takes longer than its first predictions. */
export const loadModelCode: ItemTask<undefined, number, void> = {
  module: import.meta.url,
  name: 'loadModelCode',
  start: () => async () => void (await import('./answer-task.ts')),
}
