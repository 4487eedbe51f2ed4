/** Whether the Hugging Face hub serves a model here. Tests that need it are skipped otherwise, and say so. */
export async function hasHubModel(name: string): Promise<boolean> {
  const url = `${process.env['HF_ENDPOINT'] ?? 'https://huggingface.co'}/${name}/resolve/main/config.json`
  const answer = await fetch(url, { method: 'HEAD', signal: AbortSignal.timeout(10_000) }).catch(() => undefined)
  if (!answer?.ok)
    process.stderr.write(`skipped: tests that need ${name} from the Hugging Face hub; only small written models are tested\n`)
  return answer?.ok === true
}
