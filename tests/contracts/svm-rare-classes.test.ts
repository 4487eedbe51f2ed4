import { expect, it, onTestFinished } from 'vitest'
import { SVC } from '../../dist/index.js'

it('SVC warns if classes with one row reverse its probabilities', async () => {
  const warnings: string[] = []
  const note = ({ message }: Error) => warnings.push(message)
  process.on('warning', note)
  onTestFinished(() => void process.off('warning', note))
  await new SVC({ probability: true }).fit([[0], [3], [6], [9]], [0, 1, 2, 3])
  await expect.poll(() => warnings.join()).toContain('probabilities contradict the votes')
})
