/** What `tutti/systems` exports for writing a system. Add a name only if the manual teaches it, because every release keeps it. */

// Programs
export * from '../engine/program/parts.ts'
export { every, type Instruction, on, type Program, programHash, repeat } from '../engine/program/program.ts'
export { allReduceOption, chooseAllReduce } from './data-parallel/parts/all-reduce-option.ts'
export { sendToNeighbours, type Talk, tellNeighbours } from '../engine/program/neighbours.ts'
export { type Neighbours, overlay } from '../engine/program/overlay.ts'
export type { CodecSpec } from '../engine/compression/table.ts'

// Parameters, and models that are split over workers
export { parameterPrefix } from '../nn/graph/graph.ts'
export { slotsOf } from '../nn/optimizer-spec.ts'
export { bucketParameters, layoutParameters, viewsByName } from '../engine/parameters/layout.ts'
export { lbfgsAccepted, lbfgsHasMoved, lbfgsUpdate } from '../engine/parameters/lbfgs.ts'
export { dealTables, denseBucket } from '../engine/sharding/deal-tables.ts'
export { greedyStagesOf } from '../engine/sharding/greedy-stages.ts'
export { shardParameters, wholeBucket } from '../engine/sharding/shard-parameters.ts'
export { splitImages } from '../engine/sharding/spatial-parallel.ts'
export { type How as StageOptions, passingOn, type Stages, stagesOf } from '../engine/sharding/stages.ts'
export { oneForwardOneBackward, stageGroup, withReplays } from '../engine/sharding/stream.ts'
export { onDisk } from '../engine/sharding/tables-on-disk.ts'
export { sharedLayersProgram, splitLayers } from '../engine/sharding/tensor-parallel.ts'

// Roles and their messages
export type * from '../engine/roles/role.ts'
export { waitFor } from '../engine/roles/role.ts'
export { finishedTag, type Letter as Message, lostTag, replacedTag } from '../fabric/communicator.ts'
export { defineRecord, type Fields, type RecordOf, type RecordType } from '../engine/roles/records.ts'
export { defineMessages, type MessageKinds, type Received, type TypedMessages } from '../engine/roles/typed-messages.ts'
export { runSeconds } from '../engine/job/virtual-costs.ts'

// Patterns of communication between roles
export { Consensus } from '../engine/roles/consensus.ts'
export { GridAverage } from '../engine/roles/grid-average.ts'
export { mapReduce, type MapReduceMaster, type MapReduceOptions } from '../engine/map-reduce/map-reduce.ts'
export { type JobDescription, type MapReduceJob, mapReduceJob } from '../engine/map-reduce/job.ts'
export { Pool, type RunTask, runTasks, type Tasks } from '../engine/roles/pool.ts'
export { Portions } from './data-parallel/parts/portions.ts'
export { type PortionWork, workOnPortions } from './data-parallel/parts/work-on-portions.ts'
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
export { answerMaskedSum, collectMaskedSum, receiveMaskedSum, sendMasked } from '../engine/privacy/masked-sum.ts'
export { type MaskingClient, maskingClient, type MaskingTrust } from '../engine/privacy/masking-client.ts'
export { maskingStages, mostMaskingClients } from '../engine/privacy/masking.ts'
export { provenLinks } from '../engine/privacy/proven-links.ts'
export { secretRng } from '../engine/privacy/secret-rng.ts'
export { joinSecret, splitSecret } from '../engine/privacy/secret-shares.ts'
export { type Links, secretSum } from '../engine/privacy/secret-sum.ts'
export { meetSigners, Signers } from '../engine/privacy/signers.ts'

// Networks in roles
export { goOn as restoreLearned, learned as learnedState } from '../engine/roles/learned.ts'
export { layOutLearning, type Learning, learningIn, type LearningMemory, LocalTraining } from '../engine/roles/local-training.ts'
export {
  layOutNetwork,
  Network,
  networkLayout,
  type NetworkMemory,
  type Snapshot,
  trainedLength,
  trainedPart,
} from '../engine/roles/network.ts'
export { activationNames, perceptron, type PerceptronShape } from '../nn/models/perceptron.ts'
export * as rl from './reinforcement/parts/index.ts'

// Estimators in roles
export type { RowNames } from './search/parts/trials.ts'
export { loadAbove } from './load-above.ts'

// Rows and memory
export { blockRange } from '../base/block-range.ts'
export { cutRange } from '../data/disk/lazy-tensor.ts'
export { joined as joinRowNumbers, type RowRange } from '../data/rows/row-numbers.ts'
export { rowsThatAre, unlabelled } from '../data/rows/unlabelled.ts'
export { clientRows } from '../engine/roles/client-rows.ts'
export { type PlacedRows, unitsOf } from '../engine/rows/batch-source.ts'
export { partsOf, placeOf, visibleRows } from '../engine/rows/row-window.ts'
export { ShuffledPasses } from '../engine/rows/shuffled-passes.ts'
export type { Allocate } from '../base/memory/allocate.ts'
export type { F32, F64, I32, NumericArray, U8 } from '../base/memory/dtype.ts'
export { requireMemory } from '../base/memory/machine.ts'
export { Segment } from '../base/memory/segment.ts'

// Numbers
export { drawnOrder } from '../data/rows/order.ts'
export { median } from '../base/quantile.ts'
export { permutation, type Rng, rng, u as uniformAt, word as randomWordAt } from '../base/rng.ts'
export { upTo } from '../base/up-to.ts'

// Errors
export { AbortError, BackendError, CheckpointError, CollectiveTimeoutError, ConfigError, DataError, DivergedError } from '../base/errors.ts'
export { DTypeError, MemoryError, NotFittedError, PeerLostError, ProtocolError, RankFailedError, ShapeError } from '../base/errors.ts'
export { StorageError, TransportError, TuttiError } from '../base/errors.ts'
