/** Writes the checkpoint of an agent. */
import { readdirSync, rmSync } from 'node:fs'
import { train } from '../../../dist/index.js'
import { agentSpec } from '../programs/0.4.0/agent.ts'
import { tidy } from './folder.ts'

const out = 'checkpoints/rl-gorila'
await train({ ...agentSpec, until: { steps: 100 }, out })
for (const name of readdirSync(out)) if (!['checkpoint', 'config.json'].includes(name)) rmSync(`${out}/${name}`, { recursive: true })
tidy()
