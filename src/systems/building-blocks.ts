/** The entry `tutti/systems`, for writing a system. Add a name only if the manual teaches it, because every release keeps it. */

// Definitions
export type {
  AnySystem,
  DeepDescription,
  DeepSystem,
  OptionSpec,
  OptionSpecs,
  OptionValues,
  Recipe,
  RoleDescription,
  RoleSystem,
  StatisticBuildContext,
  StatisticDescription,
  StatisticSystem,
} from './define.ts'
export { defineInput, defineRoleSystem, defineStatisticSystem, defineSystem, option } from './define.ts'
export type { RunShape, SystemDescription, SystemMetadata } from './metadata.ts'
export type { Learner, LearnerContext, LearnerShape, Stage, StatisticLearner } from './statistic-learner.ts'
export { statisticProgram } from './statistic-program.ts'

// Claims
export type { Claim, ClaimBench, Finding, Simulated, SimulatedTrial, Trial, Tried } from './claim.ts'
export { bytesSent, finalScore, learnedDistance } from './claim.ts'
export { defineClaim } from './define-claim.ts'

// Programs
export { applyUpdate, averageParameters, combine, computeGradients, pushAndPull, sumCodes, sumGradients } from '../engine/program/parts.ts'
export { type BuildContext, type Phase, phasedProgram, type TrainingOptions, trainingProgram } from '../engine/program/parts.ts'
export { every, type Instruction, on, type Program, repeat } from '../engine/program/program.ts'
export { sendToNeighbours, type Talk } from '../engine/program/neighbours.ts'
export { type Neighbours, overlay } from '../engine/program/overlay.ts'
export type { CodecSpec } from '../engine/compression/table.ts'

// Roles and their messages
export type {
  Journal,
  Judged,
  Messages,
  Outcome,
  Place,
  Progress,
  Role,
  RoleCode,
  RoleShape,
  Site,
  State,
  Sums,
  Task,
} from '../engine/roles/role.ts'
export { waitFor } from '../engine/roles/role.ts'
export { type Letter as Message, replacedTag } from '../fabric/communicator.ts'
export { defineRecord, type Fields, type RecordOf, type RecordType } from '../engine/roles/records.ts'
export { defineMessages, type MessageKinds, type Received, type TypedMessages } from '../engine/roles/typed-messages.ts'

// Patterns of communication between roles
export { Consensus } from '../engine/roles/consensus.ts'
export { mapReduce, type MapReduceMaster, type MapReduceOptions } from '../engine/map-reduce/map-reduce.ts'
export { type JobDescription, type MapReduceJob, mapReduceJob } from '../engine/map-reduce/job.ts'
export { Pool, type RunTask, runTasks, type Tasks } from '../engine/roles/pool.ts'
export { shuffleByKey } from '../engine/roles/shuffle.ts'
export { type AnswerTask, serveTasks, TaskQueue } from './clustering/parts/task-queue.ts'
export { type Journey, type Token, token, Tokens } from '../engine/roles/tokens.ts'

// Streams
export { defineStreamSystem, type StreamDescription, type StreamSystem } from './streams/parts/define-stream.ts'
export type {
  StreamBlock,
  StreamCode,
  StreamLearner,
  StreamShape,
  StreamSite,
  StreamTakes,
  StreamTask,
} from './streams/parts/stream-code.ts'

// Privacy
export type { PrivacySpent } from '../engine/records/record.ts'
export { epsilonOf, noiseFor, type PrivateSteps } from '../engine/privacy/accountant.ts'
export { receiveMaskedSum, sendMasked } from '../engine/privacy/masked-sum.ts'
export { provenLinks } from '../engine/privacy/proven-links.ts'
export { type Links, secretSum } from '../engine/privacy/secret-sum.ts'

// Networks in roles
export { layOutLearning, type Learning, learningIn, type LearningMemory, LocalTraining } from '../engine/roles/local-training.ts'
export { layOutNetwork, Network, type NetworkMemory, type Snapshot } from '../engine/roles/network.ts'
export * as rl from './reinforcement/parts/index.ts'

// Rows, memory and random numbers
export { blockRange } from '../base/block-range.ts'
export type { RowRange } from '../data/rows/row-numbers.ts'
export type { Allocate } from '../base/memory/allocate.ts'
export type { F32, F64, I32, NumericArray, U8 } from '../base/memory/dtype.ts'
export type { Rng } from '../base/rng.ts'

// Errors
export { AbortError, BackendError, CheckpointError, CollectiveTimeoutError, ConfigError, DataError, DivergedError } from '../base/errors.ts'
export { DTypeError, MemoryError, NotFittedError, PeerLostError, ProtocolError, RankFailedError, ShapeError } from '../base/errors.ts'
export { StorageError, TransportError, TuttiError } from '../base/errors.ts'
