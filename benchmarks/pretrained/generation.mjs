// Continues prompts greedily on one thread, and prints the same numbers as peers/generation.py.
import { loadPretrained } from 'tutti'

const { model: name, prompts, tokens } = JSON.parse(process.argv[2])
const model = await loadPretrained(`hf:${name}`)
await model.predict(prompts.slice(0, 1), { tokens: 2, temperature: 0, template: false })

const before = process.cpuUsage()
const { values } = await model.predict(prompts, { tokens, temperature: 0, template: false })
const { user, system } = process.cpuUsage(before)

const made = values.filter((token) => token !== model.table.text.end)
const checksum = made.reduce((sum, token, at) => sum + token * (at + 1), 0)
console.log(JSON.stringify({ tokensPerSecond: made.length / ((user + system) / 1e6), checksum }))
