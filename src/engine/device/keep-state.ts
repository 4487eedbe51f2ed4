/** Puts the state of a Program's rank on its device. Code on the host gets that state only through accessors that take it back. */
import type { F32 } from '../../base/memory/dtype.ts'
import type { TrainBuffers } from '../buffers/buffers.ts'
import { specsOf } from '../exchange/coded-sum.ts'
import { correctsMomentum } from '../compression/table.ts'
import { instructionsOf } from '../program/program.ts'
import type { Augmentation } from '../rows/augmentation.ts'
import type { PlacedRows } from '../rows/batch-source.ts'
import type { RankMemory } from '../trainer/trainer-parts.ts'
import type { Mirror } from '../../nn/runtime/device/mirror.ts'
import { lossIn, type ParameterLayout, viewsByName } from '../parameters/layout.ts'
import { DeviceExchanges } from './device-exchanges.ts'
import { LateLosses } from './late-losses.ts'
import { DeviceRows } from './device-rows.ts'
import { DeviceStep } from './device-step.ts'
import type { DeviceUpdate, WorkerDevice } from './worker-device.ts'

export interface KeptState {
  /** The buffers for the host. Reading a field takes that array back, so do not keep it beyond the next run of a graph. */
  readonly buffers: TrainBuffers
  /** Absent if the optimiser runs on the host. */
  readonly deviceUpdate?: DeviceUpdate | undefined
  /** Takes the place of `deviceUpdate` if the update is part of the last subgraph. */
  readonly deviceStep?: DeviceStep | undefined
  /** Present if the arrays travel from device to device. */
  readonly onDevices?: DeviceExchanges | undefined
  /** Present in both of these cases. */
  readonly lateLosses?: LateLosses | undefined
}

/** Call it before any graph is bound. @param source - The training rows */
export async function keepState(
  device: WorkerDevice,
  memory: RankMemory,
  source: PlacedRows,
  augmentation?: Augmentation,
): Promise<KeptState> {
  const { job, rank, buffers, frames, carried } = memory
  const { mirror } = device
  const onDevices = job.onDevices && DeviceExchanges.open(rank, device, job.onDevices)
  const replicas = [buffers.parameters, ...frames.flatMap(({ copies }) => Object.values(copies))]
  const declared = onDevices ? Object.values(buffers.arrays) : []
  const exchanged = [...replicas, buffers.gradients, ...buffers.slots, ...declared]
  device.keepTrained(job.layout, exchanged)
  for (const flat of onDevices ? exchanged : []) keepInParts(mirror, job.layout, flat)
  for (const replica of replicas) device.keepFrozen(job.layout, replica)
  for (const values of Object.values(memory.frozen)) mirror.keep(values)
  mirror.keep(buffers.scored, 'parameters')
  for (const value of frames.flatMap(({ values }) => Object.values(values))) mirror.keep(value, 'value')
  const isCut = Object.keys(job.program.pieces ?? {}).length > 1
  if (isCut) for (const [frame, batch] of memory.staging.train.entries()) device.keepBatch(batch, memory.divisor, frame)
  for (const state of [carried.train, carried.evaluation]) state.keepOn(mirror)

  function takenBack(flat: F32): F32 {
    mirror.takeBack(flat.subarray(0, job.layout.length))
    return flat
  }
  const guarded: TrainBuffers = {
    ...buffers,
    get parameters() {
      return takenBack(buffers.parameters)
    },
    get gradients() {
      return takenBack(buffers.gradients)
    },
    get slots() {
      return buffers.slots.map(takenBack)
    },
    get arrays() {
      for (const flat of declared) takenBack(flat)
      return buffers.arrays
    },
    get scored() {
      return mirror.takeBack(buffers.scored)
    },
  }
  const deviceStep = stepOf(device, memory, source, augmentation)
  if (deviceStep) mirror.keep(lossIn(job.layout, buffers.gradients))
  const lateLosses = (deviceStep ?? onDevices) && new LateLosses(mirror, job)
  return { buffers: guarded, deviceStep, onDevices, lateLosses, deviceUpdate: deviceStep ? undefined : await compileUpdate(device, memory) }
}

/** The result of an exchange is split into the views that the mirror knows, so it must know those that programs will read. */
function keepInParts(mirror: Mirror, layout: ParameterLayout, flat: F32): void {
  const loss = lossIn(layout, flat)
  if (loss.length > 0) mirror.keep(loss)
  for (const view of [...Object.values(viewsByName(layout, flat.subarray(0, layout.length))), loss])
    if (view.length > 0) mirror.copyOf(view)
}

function stepOf({ mirror }: WorkerDevice, memory: RankMemory, source: PlacedRows, augmentation?: Augmentation): DeviceStep | undefined {
  const { isOneStep, optimizer, gradClipNorm, gradClipValue, model } = memory.job
  if (!isOneStep || optimizer.kind === 'lbfgs') return undefined
  const { features, rows } = memory.staging.train[0]!
  const [input = ''] = Object.keys(model.inputs)
  const stored =
    features instanceof Float32Array && augmentation?.suitsDevice !== false
      ? DeviceRows.open(mirror, input, source, rows.length, augmentation)
      : undefined
  return new DeviceStep(mirror, memory, { optimizer, gradClipNorm, gradClipValue }, stored)
}

/** Tables on the disk, and codecs that apply the momentum themselves, need the state on the host in every step. */
async function compileUpdate(device: WorkerDevice, { job, rank, shard, buffers }: RankMemory): Promise<DeviceUpdate | undefined> {
  const { program, optimizer, gradClipNorm, gradClipValue } = job
  const updates = [...instructionsOf(program, rank.rank)].some((each) => each.do === 'update')
  if (!updates || shard.tables.size > 0 || specsOf(program).some(correctsMomentum)) return undefined
  // The norm of a sharded gradient needs an exchange, so it is clipped before the update.
  const limits = gradClipNorm === undefined || shard.isWhole ? { gradClipNorm, gradClipValue } : {}
  return await device.compileUpdate(job.layout, buffers, { optimizer, ...limits })
}
