import { loadPretrained } from '../dist/index.js'

/**
 * Whether a model of the Hugging Face hub is here. This downloads it if necessary, so the tests themselves can stay offline. Skip a test
 * without it; the tests with small written models still run.
 */
export async function hasHubModel(name: string): Promise<boolean> {
  try {
    const { origin } = await loadPretrained(`hf:${name}`, { offline: false, signal: AbortSignal.timeout(100_000) })
    // A model also loads without its README.
    if (origin?.licence === undefined) throw new Error('its README could not be downloaded')
    return true
  } catch (error) {
    const { message } = error as Error
    if (!/not in the cache|could not be downloaded|HTTP \d|was stopped/.test(message)) throw error
    process.stderr.write(`skipped: tests that need hf:${name}; only small written models are tested (${message})\n`)
    return false
  }
}
