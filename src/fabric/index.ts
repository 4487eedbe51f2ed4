/**
 * Communication between workers. `launch` runs a rank module on every rank of a fabric (`virtual`, `threads`, `mpi`, `hybrid`).
 * A {@link Communicator} provides send, receive and collectives.
 */
export type {
  AllReduceAlgorithm,
  BlockLengths,
  CollectiveKind,
  Communicator,
  LinkTraffic,
  Operation,
  PhaseTraffic,
  ReduceOp,
  Request,
  SplitRequest,
  StartOptions,
  TrafficCounters,
  WaitOptions,
} from './communicator.ts'
export type {
  FabricName,
  FaultSpec,
  Launch,
  LaunchOptions,
  LaunchResult,
  LinkShape,
  LostProcess,
  Prepared,
  ProcessInfo,
  RankEnvironment,
  RankModule,
  RankTask,
  Stall,
  Transfer,
} from './launch.ts'
export { launch } from './launchers/index.ts'
export { type MpirunFlags, mpirunFlags } from './mpi/mpirun-flags.ts'
export { type FabricRequirements, fabricRequirements } from './requirements.ts'
