import type { F32 } from '../../base/memory/dtype.ts'
import type { TrainBuffers } from '../buffers/buffers.ts'
import { type CheckpointManifest, openTensors } from '../checkpoint/checkpoint.ts'
import { correctsMomentum, errorArrays } from '../compression/table.ts'
import { specsOf } from '../exchange/coded-sum.ts'
import { viewsByName } from '../parameters/layout.ts'
import { instructionsOf, type Program } from '../program/program.ts'
import type { TrainerParts } from './trainer-parts.ts'

/** The declared arrays that ranks send to their neighbours, or receive from them. */
export function neighbourArrays(program: Program, { arrays }: TrainBuffers): ReadonlySet<string> {
  const names = [...instructionsOf(program)].flatMap((each) => (each.do === 'send' || each.do === 'recv' ? each.values : []))
  return new Set(names.filter((name) => name in arrays))
}

/** Whether a checkpoint has one file, although each rank has a compression error. It then holds that of a single server. */
export function hadOneServer(program: Program, saved: CheckpointManifest): boolean {
  return !saved.perRank && specsOf(program).some((spec) => spec.error === undefined && errorArrays(spec).length > 0)
}

/**
 * Adapts state per rank to another number of ranks, after rank r has loaded file r modulo the number of files. With fewer ranks, each takes
 * over further files: it averages their replicas, and adds their compression errors. A new rank starts without an error, so that the sum of
 * the unsent gradients stays the same.
 */
export function regroup(
  { job: { program, layout }, rank: { rank, worldSize }, buffers }: TrainerParts,
  dir: string,
  saved: CheckpointManifest,
): void {
  /** into ← kept·into + added·(the array in a file) */
  const mix = (into: F32, kept: number, added: number, file: number, prefix = ''): void => {
    using tensors = openTensors(dir, saved, file)
    const trained = into.subarray(0, layout.length)
    for (const [name, view] of Object.entries(viewsByName(layout, trained, prefix))) {
      const other = buffers.scored.subarray(0, view.length)
      tensors.readInto(name, other)
      for (let i = 0; i < view.length; i++) view[i] = kept * view[i]! + added * other[i]!
    }
  }
  const array = (name: string): F32 => buffers.arrays[name] as F32
  const unsent = new Map(
    specsOf(program)
      .flatMap(errorArrays)
      .map((name) => [`${name}/`, array(name)]),
  )
  if (specsOf(program).some(correctsMomentum)) unsent.set('slot0/', buffers.slots[0] as F32)
  if (rank >= saved.files.length) for (const values of unsent.values()) values.fill(0)
  for (let file = rank + worldSize, count = 2; file < saved.files.length; file += worldSize, count++) {
    if (program.replicasDiffer) mix(buffers.parameters, 1 - 1 / count, 1 / count, file)
    for (const [prefix, values] of unsent) mix(values, 1, 1, file, prefix)
  }
  // The neighbours have changed. As at the start of a run, their last messages are the same on all ranks.
  for (const name of neighbourArrays(program, buffers)) if (program.arrays?.[name]?.starts) mix(array(name), 0, 1, 0)
}
