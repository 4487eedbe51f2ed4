import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { type BenchContext, cacheFolder, PythonPeer } from '../../dist/experiments/bench/bench.js'
import type { Outcome, Settings, Trial } from './cases.ts'

const names = { plain: 'plain PyTorch loop', sb3: 'Stable-Baselines3' } as const
const install = 'pip install torch==2.13.0 gymnasium==1.4.0 stable-baselines3==2.9.2 minatar==1.0.15'

/** A library in Python that trains agents. */
export class Baseline implements AsyncDisposable {
  readonly name: string
  readonly #peer: PythonPeer

  static async start(library: keyof typeof names, { dir, signal }: BenchContext): Promise<Baseline | { readonly missing: string }> {
    const peer = await PythonPeer.start({ script: join(dir, 'peers/agents.py'), args: [library], install, signal })
    return 'missing' in peer ? peer : new Baseline(names[library], peer)
  }

  private constructor(name: string, peer: PythonPeer) {
    this.name = name
    this.#peer = peer
  }

  get versions(): Readonly<Record<string, string>> {
    return this.#peer.versions
  }

  async train(settings: Settings, { steps, ...trial }: Trial): Promise<Outcome> {
    const answer = await this.#peer.round(steps, { ...settings, ...trial })
    const taken = Number(answer['steps'])
    return { steps: taken, seconds: taken * answer.seconds_per_iteration, score: answer['score'] as number | null }
  }

  /** The steps and the score of a run. They take long to compute and do not depend on the clock, so they stay in tutti's cache folder. */
  async learn(settings: Settings, trial: Trial): Promise<Omit<Outcome, 'seconds'>> {
    const folder = join(cacheFolder(), 'bench', 'rl-baselines')
    const key = createHash('sha256').update(JSON.stringify([this.name, this.versions, settings, trial]))
    const file = join(folder, `${key.digest('hex').slice(0, 24)}.json`)
    if (existsSync(file)) return JSON.parse(readFileSync(file, 'utf8')) as Outcome
    const { steps, score } = await this.train(settings, trial)
    mkdirSync(folder, { recursive: true })
    writeFileSync(file, JSON.stringify({ steps, score }))
    return { steps, score }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#peer.close()
  }
}
