/** The exported functions that load rows. They wait for the promises that `onProgress` returns. */
import { awaitingListeners } from '../base/callbacks.ts'
import * as iterables from './convert/from-async-iterable.ts'
import * as generators from './generators/generate.ts'
import * as edges from './graphs/read-edges.ts'
import * as baskets from './readers/read-baskets.ts'
import * as files from './readers/read-file.ts'
import * as registry from './registry/load.ts'
import * as onWorkers from './readers/splits/worker-options.ts'

export const fromAsyncIterable = awaitingListeners(iterables.fromAsyncIterable)
export const generate = awaitingListeners(generators.generate)
export const load = awaitingListeners(registry.load)
export const readBaskets = awaitingListeners(baskets.readBaskets)
export const readCsv = awaitingListeners(onWorkers.readCsv)
export const readEdges = awaitingListeners(edges.readEdges)
export const readFile = awaitingListeners(onWorkers.readFile)
export const readIdx = awaitingListeners(files.readIdx)
export const readLibsvm = awaitingListeners(files.readLibsvm)
