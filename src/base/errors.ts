/**
 * All errors that a caller can act on. docs/errors.md has one section per code. Messages have the form
 * `area: what failed — expected …, got … (how to fix)`.
 * Errors are sent between threads and processes as plain data (`toJSON`), and rebuilt as the same class (`errorFromJSON`).
 */
import { withoutSecrets } from './text/address.ts'

/** The kind of an error. The codes are stable across minor versions. */
export type ErrorCode =
  | 'SHAPE'
  | 'DTYPE'
  | 'CONFIG'
  | 'DATA'
  | 'MEMORY'
  | 'NOT_FITTED'
  | 'BACKEND'
  | 'TRANSPORT'
  | 'PEER_LOST'
  | 'COLLECTIVE_TIMEOUT'
  | 'PROTOCOL'
  | 'CHECKPOINT'
  | 'STORAGE'
  | 'ABORT'
  | 'DIVERGED'
  | 'RANK_FAILED'

/** The serialisable form of a {@link TuttiError}. */
export interface ErrorJSON {
  readonly code: ErrorCode
  readonly message: string
  readonly details: Readonly<Record<string, unknown>>
}

/** The base class of all errors of this package. `details` is plain data, with ranks, steps and sizes where they apply. */
export class TuttiError extends Error {
  readonly code: ErrorCode
  readonly details: Readonly<Record<string, unknown>>

  constructor(code: ErrorCode, message: string, details: Readonly<Record<string, unknown>> = {}, cause?: unknown) {
    // Node prints the cause of an uncaught error, and errors of the file system repeat their path.
    const hasSecret = cause instanceof Error && withoutSecrets(cause.message) !== cause.message
    super(withoutSecrets(message), cause === undefined || hasSecret ? undefined : { cause })
    this.name = new.target.name
    this.code = code
    this.details = Object.fromEntries(
      Object.entries(details).map(([name, value]) => [name, typeof value === 'string' ? withoutSecrets(value) : value]),
    )
  }

  /** True if the input or the configuration is wrong. The command line then exits with 2, unless a run had already started. */
  get isUsage(): boolean {
    return usageCodes.has(this.code)
  }

  toJSON(): ErrorJSON {
    return { code: this.code, message: this.message, details: this.details }
  }
}

const usageCodes: ReadonlySet<ErrorCode> = new Set(['SHAPE', 'DTYPE', 'CONFIG', 'DATA', 'MEMORY', 'NOT_FITTED'])

/** The `details` of an error in a run that had already started. The command line then exits with 1, whatever the code is. */
export const midRun = { midRun: true } as const

/** Adds {@link midRun} to an error about the input. Other errors are returned unchanged. */
export function asMidRun<Thrown>(thrown: Thrown): Thrown {
  return thrown instanceof TuttiError && thrown.isUsage ? Object.assign(thrown, { details: { ...thrown.details, ...midRun } }) : thrown
}

type ErrorClass = new (message: string, details?: Record<string, unknown>, cause?: unknown) => TuttiError

/** The base class of the errors with one code. */
function withCode(code: ErrorCode): ErrorClass {
  return class extends TuttiError {
    constructor(message: string, details?: Record<string, unknown>, cause?: unknown) {
      super(code, message, details, cause)
    }
  }
}

/** A tensor has the wrong shape for an operator, layer or collective. */
export class ShapeError extends withCode('SHAPE') {}

/** An operation does not support the element type. */
export class DTypeError extends withCode('DTYPE') {}

/** An option, or a combination of options, is invalid. */
export class ConfigError extends withCode('CONFIG') {}

/** A file or dataset cannot be read. The message names the file and the line or byte. */
export class DataError extends withCode('DATA') {}

/** A segment or the machine has too little memory. `details` has `askedBytes`, `usedBytes` and `freeBytes`. */
export class MemoryError extends withCode('MEMORY') {}

/** A method such as `predict` was called before `fit`. */
export class NotFittedError extends withCode('NOT_FITTED') {}

/** The backend rejected a graph, or failed while running it. */
export class BackendError extends withCode('BACKEND') {}

/** A fabric could not start or broke down, for example because mpirun, a library or a connection is missing. */
export class TransportError extends withCode('TRANSPORT') {}

/** One or more workers were lost before the run ended. `details.ranks` lists them. To recover, resume from the checkpoint. */
export class PeerLostError extends withCode('PEER_LOST') {}

/** A worker waited longer than its timeout. `details.ranks` lists the workers that did not arrive. */
export class CollectiveTimeoutError extends withCode('COLLECTIVE_TIMEOUT') {}

/** Workers disagree on a collective, a Program, a version or a hash. Retrying does not help; the code must be fixed. */
export class ProtocolError extends withCode('PROTOCOL') {}

/** A checkpoint is missing or damaged, or does not match the run. */
export class CheckpointError extends withCode('CHECKPOINT') {
  override get isUsage(): boolean {
    return true
  }
}

/** A result could not be written, because the disk is full or broken. The message says where the model is now, or what to do. */
export class StorageError extends withCode('STORAGE') {}

/** The caller's `AbortSignal` or Ctrl-C stopped the work. */
export class AbortError extends TuttiError {
  constructor(message = 'the run was stopped', details?: Record<string, unknown>, cause?: unknown) {
    super('ABORT', message, details, cause)
  }
}

/** The loss or a parameter became NaN or infinite. `details.step` is the first such step. */
export class DivergedError extends withCode('DIVERGED') {}

/** Code on a worker threw an error that is not a `TuttiError`. `details.rank` names the worker, and `cause` is the original error. */
export class RankFailedError extends withCode('RANK_FAILED') {}

const classes = {
  SHAPE: ShapeError,
  DTYPE: DTypeError,
  CONFIG: ConfigError,
  DATA: DataError,
  MEMORY: MemoryError,
  NOT_FITTED: NotFittedError,
  BACKEND: BackendError,
  TRANSPORT: TransportError,
  PEER_LOST: PeerLostError,
  COLLECTIVE_TIMEOUT: CollectiveTimeoutError,
  PROTOCOL: ProtocolError,
  CHECKPOINT: CheckpointError,
  STORAGE: StorageError,
  ABORT: AbortError,
  DIVERGED: DivergedError,
  RANK_FAILED: RankFailedError,
} satisfies Record<ErrorCode, ErrorClass>

/** Rebuilds an error that was received from another thread or process. */
export function errorFromJSON(json: ErrorJSON): TuttiError {
  return new classes[json.code](json.message, { ...json.details })
}

/** The message of any thrown value. */
export const messageOf = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown))

/** Serialises any thrown value. If it is not a `TuttiError`, the message starts with `rank`. */
export function errorToJSON(thrown: unknown, rank?: number): ErrorJSON {
  if (thrown instanceof TuttiError) return thrown.toJSON()
  const message = withoutSecrets(messageOf(thrown))
  const stack = thrown instanceof Error ? thrown.stack && withoutSecrets(thrown.stack) : undefined
  const where = rank === undefined ? '' : `rank ${rank}: `
  return { code: 'RANK_FAILED', message: `${where}${message}`, details: { rank, stack } }
}

/** A copy of an error with another message. The error itself becomes its cause. */
export function reworded(error: TuttiError, message: string, details = error.details): TuttiError {
  return Object.defineProperty(errorFromJSON({ code: error.code, message, details }), 'cause', { value: error })
}
