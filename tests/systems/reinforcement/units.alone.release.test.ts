/** Agents learn as well in a user's own units as with numbers near 1, or the run warns. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { expect, it, onTestFinished } from 'vitest'
import { rng } from '../../../dist/base/rng.js'
import { type AgentSpec, loadPolicy, nn, train } from '../../../dist/index.js'
import { tutti } from '../../cli/run-command.ts'
import { tempFolder } from '../../temp-folder.ts'

const folder = tempFolder('units')

/** An offset and a factor. */
type Unit = readonly [number, number]
type Units = Readonly<Record<'seen' | 'earned', Unit>> & { readonly action?: Unit; readonly more?: string }

/**
 * Writes a task of five steps, which shows a number x from 0 to 1. A discrete action earns 1 if it says whether x is above 0.5. A
 * continuous one earns 1 at the share x of its range, and less in proportion to its distance. Random actions earn 0.5 and 0.67.
 */
function dial(name: string, { seen, earned, action, more = '' }: Units): string {
  const file = join(folder, `${name}.mjs`)
  const actions = action ? `actions: 1, bounds: { low: [${action[0]}], high: [${action[0] + action[1]}] }` : 'actions: 2'
  const reward = action ? `1 - Math.abs((action[0] - ${action[0]}) / ${action[1]} - this.x)` : 'Number(action === Number(this.x > 0.5))'
  const source = `export default { id: 'dial', observation: [1], ${actions}, ${more} make: (random) => ({
    terminated: false, truncated: false,
    show(into) { into[0] = ${seen[0]} + ${seen[1]} * (this.x = random.uniform()) },
    reset(into) { this.steps = 0; this.terminated = false; this.show(into) },
    step(action, into) { const reward = ${reward}; this.show(into); this.terminated = ++this.steps === 5; return ${earned[0]} + ${earned[1]} * reward },
  }) }`
  writeFileSync(file, source)
  return file
}

/** Collects the warnings of this test. */
function warnings(): string[] {
  const all: string[] = []
  const note = ({ message }: Error): void => void all.push(message)
  process.on('warning', note)
  onTestFinished(() => void process.off('warning', note))
  return all
}

const learn = (spec: AgentSpec) => train<Float32Array>({ fabric: 'virtual', until: { steps: 64 }, ...spec })

const cases = [
  ['rl-ppo', true, 6000],
  ['rl-a2c', true, 10_000],
  ['rl-dppo', true, 10_000],
  ['rl-sac', true, 1000],
  ['rl-a3c', false, 6000],
  ['rl-impala', false, 6000],
  ['rl-dqn', false, 2500],
] as const

it.each(cases.map((each, seed) => [...each, seed] as const))('%s learns in random units', async (system, isContinuous, steps, seed) => {
  const [random, warned] = [rng(seed), warnings()]
  const unit = (): Unit => {
    const factor = 10 ** ((random.integer(2) === 0 ? -1 : 1) * (2 + 3 * random.uniform()))
    return [(random.integer(3) - 1) * 100 * factor, factor]
  }
  const units = { seen: unit(), earned: unit(), ...(isContinuous && { action: unit() }) }
  const { policy, summary } = await learn({ environment: dial(system, units), system, until: { steps } })
  await using _ = policy
  for (const total of [summary.finalMetric as number, (await policy.evaluate()).mean]) {
    const share = (total / 5 - units.earned[0]) / units.earned[1]
    // A2C reaches only 0.8 in this time, also with numbers near 1.
    expect(share, JSON.stringify(units)).toBeGreaterThan(system === 'rl-a2c' ? 0.78 : 0.85)
    expect(share).toBeLessThan(1.001)
  }
  expect(warned).toEqual([])
})

it('saves a policy that works in the units of its environment, also after a resume', async () => {
  const out = join(folder, 'thermostat')
  const spec = { environment: dial('thermostat', { seen: [290, 10], earned: [0, 1e4], action: [15, 15] }), out }
  await learn({ ...spec, until: { steps: 2500 } })
  await learn({ ...spec, resume: out, until: { steps: 3500 } })
  for (const file of ['best.onnx', 'model.onnx']) {
    await using policy = await loadPolicy<Float32Array>(join(out, file))
    const [action] = await policy.act([292])
    expect(Math.abs(action! - 18)).toBeLessThan(2.5)
    const session = await InferenceSession.create(join(out, file))
    const { output } = await session.run({ state: new Tensor(Float32Array.of(292), [1, 1]) })
    expect(output?.data[0]).toBeCloseTo(action!, 3)
    await session.release()
    writeFileSync(join(folder, 'rows.csv'), '292\n')
    expect(Number((await tutti('predict', join(out, file), join(folder, 'rows.csv'))).stdout)).toBeCloseTo(action!, 3)
  }
})

it('leaves numbers near 1 as they are', async () => {
  const units = { seen: [0, 1], earned: [0, 1], action: [-1, 2] } as const
  const measured = await learn({ environment: dial('tidy', units) })
  const plain = await learn({ environment: dial('plain', { ...units, more: 'rescale: false,' }) })
  expect(measured.learned).toEqual(plain.learned)
  expect(measured.policy.model.model).toEqual(plain.policy.model.model)
})

const ownModel = nn.model('own', { state: [1] }, ({ state }) => nn.dense(state, 3))

it.each([
  ['model', { seen: [290, 10], earned: [0, 1] }, { model: ownModel }, /observations are not scaled, because the run has your own model/],
  ['option', { seen: [0, 1], earned: [0, 1e4] }, { system: 'rl-dqn', systemOptions: { maxReturn: 5e4 } }, /rewards are not .* maxReturn/],
  ['float32', { seen: [1e9, 10], earned: [0, 1] }, {}, /value 0 of its observations is so large that float32/],
] as const)('warns if it cannot scale: %s', async (name, units, spec, warning) => {
  const warned = warnings()
  await learn({ environment: dial(name, units), ...spec })
  expect(warned).toEqual([expect.stringMatching(warning)])
})
