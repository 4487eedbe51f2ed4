/** An agent learns to balance a pole with PPO. Its policy is saved, loaded and animated. Run it with `tutti exec examples/agent.ts`. */
import { writeFileSync } from 'node:fs'
import { load, train } from 'tutti'

const run = await train({ environment: 'cart-pole', system: 'rl-ppo', workers: 2, until: { return: 475 } })
console.log(`return ${run.summary.finalMetric} after ${run.summary.steps} steps`)
run.policy.save('runs/agent/pole.onnx')

await using policy = await load('runs/agent/pole.onnx', { kind: 'policy' })
const { mean } = await policy.evaluate({ episodes: 100 })
console.log(`the saved policy earns ${mean} in 100 other episodes`)
const [falling] = await policy.predictRows([[0, 0, 0.1, 0.5]])
console.log(`if the pole falls to the right, it takes action ${falling?.prediction}`)

writeFileSync('runs/agent/pole.svg', await policy.animate())
console.log('open runs/agent/pole.svg in a browser to watch it')
if (mean < 400) process.exitCode = 1
