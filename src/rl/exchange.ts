/**
 * Letters between a learner and its actors: experience goes up, parameters come down.
 * @packageDocumentation
 */
import type { F32, U8 } from '../memory/dtype.ts'
import type { Site, Task } from '../train/roles/role.ts'

type Post = Pick<Site, 'send' | 'receive' | 'poll' | 'ranksOf'>

const tags = { experience: 1, parameters: 2, end: 3 } as const

/** A letter of experience, for a learner. */
export function* experience({ receive }: Post): Task<{ readonly from: number; readonly bytes: U8 }> {
  return yield* receive(tags.experience)
}

/** The same, if one has come. */
export function* experienceSoFar({ poll }: Post): Task<{ readonly from: number; readonly bytes: U8 } | undefined> {
  return yield* poll(tags.experience)
}

/** Answers letters of experience with the newest parameters. */
export function* answer({ send }: Post, senders: readonly number[], { buffer, byteOffset, byteLength }: F32): Task {
  for (const to of senders) yield* send(to, tags.parameters, new Uint8Array(buffer, byteOffset, byteLength))
}

/** Tells all actors that learning is over. */
export function* dismiss({ send, ranksOf }: Post): Task {
  for (const to of ranksOf('actor')) yield* send(to, tags.end, new Uint8Array(0))
}

/** An actor's line to the learner. */
export class LearnerLine {
  readonly #site: Post
  readonly #parameters: Float32Array
  readonly #ahead: number
  #unanswered = 0

  /** @param ahead - letters that may be without an answer: how far the actor may run ahead of what the learner knows */
  constructor(site: Post, parameters: Float32Array, ahead: number) {
    this.#site = site
    this.#parameters = parameters
    this.#ahead = ahead
  }

  /** Sends experience, and takes the newest parameters that there are. @returns false when learning is over */
  *tell(bytes: Uint8Array): Task<boolean> {
    const { send, receive, poll, ranksOf } = this.#site
    yield* send(ranksOf('learner')[0], tags.experience, bytes)
    this.#unanswered++
    for (;;) {
      const kinds = [tags.parameters, tags.end]
      const letter = this.#unanswered >= this.#ahead ? yield* receive(kinds) : yield* poll(kinds)
      if (letter === undefined) return true
      if (letter.tag === tags.end) return false
      new Uint8Array(this.#parameters.buffer, this.#parameters.byteOffset, this.#parameters.byteLength).set(letter.bytes)
      this.#unanswered--
    }
  }
}
