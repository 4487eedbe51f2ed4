import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The folder of a GPT-2 with random weights, 32 positions, and one token for each byte of a few characters. */
export const tinyGpt2 = join(import.meta.dirname, '..', 'golden', 'pretrained', 'gpt2')

/** The results of transformers, from tests/golden/pretrained_gpt2.py. */
export const expected = JSON.parse(readFileSync(`${tinyGpt2}.json`, 'utf8')) as {
  readonly tiny: {
    readonly tokens: number[]
    readonly logits: number[]
    readonly loss: number
    readonly firstBiasGradient: number[]
    readonly greedy: readonly { readonly prompt: string; readonly tokens: number[] }[]
  }
  readonly distilgpt2: {
    readonly tokens: number[]
    readonly everyThousandthLogit: number[]
    readonly greedy: readonly { readonly prompt: string; readonly text: string }[]
  }
}

/** Copies the tiny model to `folder`, with other values in its `config.json`. */
export function changedGpt2(folder: string, changes: object): string {
  cpSync(tinyGpt2, folder, { recursive: true })
  const file = join(folder, 'config.json')
  writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...changes }))
  return folder
}
