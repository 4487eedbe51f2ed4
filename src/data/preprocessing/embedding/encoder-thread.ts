/**
 * Runs a pretrained encoder for synchronous callers. Loading and predicting are asynchronous, while `transform` and `loadEstimator` are
 * not. So a second thread has the model, and the caller blocks until that thread replies.
 */
import { existsSync } from 'node:fs'
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads'
import { bundledFault } from '../../../base/bundled.ts'
import type { DataProgress } from '../../read-context.ts'
import { BackendError, type ErrorJSON, errorFromJSON } from '../../../base/errors.ts'
import { processState } from '../../../base/memory/once-a-process.ts'
import type { Origin } from '../../origin.ts'
import { type EncoderFiles, receivedEncoder } from './sent-encoders.ts'
import { warn } from '../../../base/warn.ts'
import { type DevicePlace, placeOfThisWorker } from '../../splits/this-worker.ts'
import type { EncoderDevice } from './encoder-device.ts'

/** How an encoder is read. */
export interface EncoderOptions {
  readonly maxTokens?: number | undefined
  /** Whether to read the encoder with only its basic settings (default: false). */
  readonly isBasic?: boolean
  /** Whether long texts are cut even without `maxTokens`. */
  readonly cutsLong?: boolean
}

/** The `workerData` of the thread. */
export interface EncoderSetup extends EncoderOptions {
  readonly source: string
  /** The driver's files, which replace those of `source`. */
  readonly received: EncoderFiles | undefined
  /** The place of the calling worker, whose GPU the thread uses. */
  readonly place: DevicePlace
  readonly port: MessagePort
  /** One counter, which the thread increments after each message. */
  readonly sent: Int32Array
}

/** The embeddings of some texts, `[texts, width]`. */
export interface Encoded {
  readonly origin: Origin
  readonly files: EncoderFiles['files']
  readonly values: Float32Array
}

/** The options of the encoder's predictor. */
export type Computing = EncoderDevice | { readonly intraOpThreads: number }

export type EncoderRequest = { readonly texts: readonly string[]; readonly computing: Computing } | 'close'
export type EncoderReply =
  | { readonly progress: DataProgress }
  | { readonly warning: string }
  | { readonly error: ErrorJSON }
  | { readonly result: Encoded | undefined }

/** A blocked caller gets no event if the thread is killed, so it waits at most this long for each message. */
const silenceMs = 900_000

/** A thread with one encoder, which it loads on the first request. It does not keep the process alive. */
export class EncoderThread {
  readonly #worker: Worker
  readonly #port: MessagePort
  readonly #sent = new Int32Array(new SharedArrayBuffer(4))
  #isOpen = true

  constructor(source: string, options: EncoderOptions) {
    const entry = new URL('../../../nn/inference/encoder-entry.js', import.meta.url)
    if (!existsSync(entry)) throw bundledFault('nn/inference/encoder-entry.js')
    // Create the shared state of `onceAProcess` first, so that the new thread inherits it.
    processState()
    const { port1, port2: port } = new MessageChannel()
    const workerData: EncoderSetup = {
      ...options,
      source,
      received: receivedEncoder(source),
      place: placeOfThisWorker(),
      port,
      sent: this.#sent,
    }
    this.#port = port1
    this.#worker = new Worker(entry, { workerData, transferList: [port], execArgv: [] })
    this.#worker.on('error', () => undefined).unref()
  }

  /** @param onProgress - Receives the progress of downloads */
  encode(texts: readonly string[], computing: Computing, onProgress?: (progress: DataProgress) => void): Encoded {
    return this.#ask({ texts, computing }, onProgress)!
  }

  /** Frees the model. Can be called more than once. */
  close(): void {
    if (!this.#isOpen) return
    try {
      this.#ask('close')
    } finally {
      this.#end()
    }
  }

  #ask(request: EncoderRequest, onProgress?: (progress: DataProgress) => void): Encoded | undefined {
    this.#port.postMessage(request)
    for (;;) {
      const sent = Atomics.load(this.#sent, 0)
      const reply = receiveMessageOnPort(this.#port)?.message as EncoderReply | undefined
      if (reply === undefined) {
        if (Atomics.wait(this.#sent, 0, sent, silenceMs) !== 'timed-out') continue
        this.#end()
        throw new BackendError(`TextEmbedder: the encoder has not replied for ${silenceMs / 60_000} minutes (use a smaller model)`)
      }
      if ('error' in reply) throw errorFromJSON(reply.error)
      if ('result' in reply) return reply.result
      if ('warning' in reply) warn(reply.warning)
      else onProgress?.(reply.progress)
    }
  }

  #end(): void {
    this.#isOpen = false
    this.#port.close()
    this.#worker.terminate().catch(() => undefined)
  }
}
