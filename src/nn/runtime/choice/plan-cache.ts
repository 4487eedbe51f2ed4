/** Caches backend choices in the user's cache folder, for each combination of graph, processor, library versions and number of threads. */
import { createHash } from 'node:crypto'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { cacheFolder } from '../../../base/files/search-path.ts'
import type { Graph } from '../../graph/graph.ts'
import { installedVersions } from '../../../base/files/versions.ts'
import { type DriverPlan, isDriverPlan } from './driver-plan.ts'
import { type Measured, readMeasured, writeMeasured } from './measured.ts'

const plans: Measured<DriverPlan> = { format: 'tutti-driver-plans', version: 4, field: 'plans', isValue: isDriverPlan }

/** The path of the cache file. */
export function planFile(): string {
  return join(cacheFolder(), 'driver-plans.json')
}

/**
 * The cache key for a graph. It does not depend on the names of layers and inputs.
 * @param graph - A graph with a bound batch size
 * @param libraryVersion - The version of oneDNN
 */
export function planKey(graph: Graph, intraOpThreads: number, libraryVersion: string): string {
  const numbers = new Map<string, number>()
  const numberOf = (id: string): number => numbers.get(id) ?? numbers.set(id, numbers.size).size - 1
  const inputs = graph.inputs.map(({ name, shape, dtype }) => [numberOf(name), shape, dtype])
  const nodes = graph.nodes.map(({ id, op, inputs: operands, attrs, shape }) => [op, operands.map(numberOf), attrs, shape, numberOf(id)])
  const outputs = graph.outputs.map(({ value }) => numberOf(value))
  const localImages = [...graph.inputs, ...graph.outputs].flatMap(({ name }, at) => (graph.localImages?.includes(name) ? [at] : []))
  const { onnxruntime } = installedVersions()
  const machine = [cpus()[0]?.model.trim(), onnxruntime, libraryVersion, intraOpThreads]
  return createHash('sha256')
    .update(JSON.stringify([machine, inputs, nodes, outputs, ...localImages]))
    .digest('hex')
    .slice(0, 32)
}

/** The cached choice, if there is one. */
export function readPlan(key: string, file: string): DriverPlan | undefined {
  return readMeasured(plans, file)[key]
}

/** Adds a choice to the cache. */
export function writePlan(key: string, plan: DriverPlan, file: string): void {
  writeMeasured(plans, { [key]: plan }, file)
}
