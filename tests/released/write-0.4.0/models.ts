/** Writes the models of 0.4.0, and their answers in programs, in commands and over HTTP. */
import { copyFileSync, rmSync } from 'node:fs'
import { commands, requests } from '../programs/0.4.0/requests.ts'
import { uses } from '../programs/0.4.0/uses.ts'
import { served } from '../record-server.ts'
import { plain, tutti, withoutWording } from '../record.ts'
import { folder, tidy, writeAnswers, writeLines } from './folder.ts'

const dateOf = (day: number): string => new Date(Date.UTC(2025, 0, 1 + day)).toISOString().slice(0, 10)

// With this many towns, automatic preprocessing encodes them by the target.
const orders = Array.from({ length: 480 }, (_, row) => {
  const day = (row * 37) % 359
  const town = (row * 7) % 60
  const weight = ((row * 11) % 17) / 2 + (town % 4)
  const isLate = (town % 4) + (day % 7 === 3 ? 3 : 0) + weight / 4 + (row % 11) / 4 > 4.5
  return [dateOf(day), `town-${town}`, weight, isLate ? 'yes' : 'no'].join()
})
writeLines('orders.csv', ['ordered,town,weight,late', ...orders])
writeLines('new-orders.csv', ['ordered,town,weight,late', ...orders.slice(0, 4)])
await tutti('fit orders.csv --target late --estimator logistic-regression --workers 1 --out pipeline', folder)
await tutti('fit orders.csv --target weight --task values --estimator ridge --workers 1 --out regressor', folder)
copyFileSync('regressor/model.safetensors', 'regressor.safetensors')
await tutti('run --environment cart-pole --system rl-ppo --model mlp:8 --steps 4000 --evaluation-episodes 3 --out policy', folder)
copyFileSync('policy/model.onnx', 'policy.onnx')
for (const unused of ['regressor', 'policy', 'pipeline/checkpoint']) rmSync(unused, { recursive: true })

const sales = Array.from({ length: 90 }, (_, day) =>
  ['north', 'south'].map((shop, at) => [shop, dateOf(day), 40 + 25 * at + day / 4 + 3 * (day % 7) + ((day * day + at) % 5)].join()),
)
writeLines('sales.csv', ['shop,day,units', ...sales.slice(0, 84).flat()])
writeLines('later-sales.csv', ['shop,day,units', ...sales.slice(84).flat()])
await tutti('fit sales.csv --target units --time day --horizon 3 --by shop --estimator ridge --out forecaster', folder)
tidy()

const answers: Record<string, unknown> = {}
for (const [name, use] of Object.entries(uses)) answers[name] = plain(await use(folder))
for (const command of commands) answers[command] = withoutWording(await tutti(command, folder))
writeAnswers('answers.json', answers)
rmSync('runs', { recursive: true })

const routes: Record<string, unknown> = {}
for (const [args, calls] of Object.entries(requests)) routes[args] = await served(args, calls, folder)
writeAnswers('routes.json', routes)
