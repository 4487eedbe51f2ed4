/** The interface of all sources of a stream. */
import { sha256Of } from '../../../engine/job/sha256.ts'

/** Identifies a file by its first bytes, because its name and its inode can pass to another file. */
export interface FileMark {
  readonly headBytes: number
  readonly sha256: string
}

/** A mark covers at most this many bytes. */
export const markedBytes = 1024

export function markOf(head: Uint8Array): FileMark {
  return { headBytes: head.length, sha256: sha256Of(head) }
}

/** One piece of the content of a source. */
export type Piece =
  /** Text that may end within a line. `skippedBytes` counts the zeros in front of the first text. */
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array; readonly file?: FileMark; readonly skippedBytes?: number }
  /** Whole lines. `onRead` tells a queue how many rows they were, and the number of the last one. */
  | { readonly kind: 'message'; readonly bytes: Uint8Array; readonly onRead?: (numRows: number, lastRow: number) => void }
  /** One row as an object or an array. */
  | { readonly kind: 'item'; readonly item: unknown }
  /** The followed file was truncated or replaced, so a new text begins. */
  | { readonly kind: 'restart' }
  /** The followed file has no more bytes for now. */
  | { readonly kind: 'idle' }

/** The flow control of a queue. */
export interface QueueControl {
  /** Whether the broker will soon stop sending, unless messages are acknowledged. */
  readonly needsAcknowledgement: boolean
  /** Acknowledges the messages that end at this row or before. @param hasEnded - Whether the run reads no more messages */
  acknowledge(row: number, hasEnded: boolean): Promise<void>
  /** Asks for more messages, because the first ones had no rows. */
  takeMore(): Promise<void>
}

/** An open source. */
export interface Source extends AsyncDisposable {
  /** The name for messages and the record. It never contains a password. */
  readonly name: string
  /** They end soon after the signal of the source is aborted, unless an iterable of the user keeps them waiting. */
  readonly pieces: AsyncIterator<Piece>
  /** Whether the source yields `idle` when it has to wait. Otherwise only a timer can tell. */
  readonly saysIdle: boolean
  /** Whether the pieces continue the text at the saved position of a resumed run. */
  readonly continues: boolean
  /** The number of rows that the run needs, if the source cannot take back those that are read beyond them. */
  readonly mostRows?: number | undefined
  readonly queue?: QueueControl
  /** Reports a piece that arrived too late for a stopped run, if the source cannot send it again. */
  onDropped?(piece: Piece): void
}
