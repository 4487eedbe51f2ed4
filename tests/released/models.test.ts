/** The models that 0.4.0 wrote give the answers of that release: in programs, in commands and over HTTP. */
import { cpSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { beforeAll, expect, it } from 'vitest'
import { slow, slowExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { like } from './like.ts'
import { commands, requests } from './programs/0.4.0/requests.ts'
import { uses } from './programs/0.4.0/uses.ts'
import { served } from './record-server.ts'
import { plain, tutti, withoutWording } from './record.ts'

const folder = fileURLToPath(new URL('./0.4.0/', import.meta.url))
const recorded = (file: string) => JSON.parse(readFileSync(folder + file, 'utf8')) as Readonly<Record<string, unknown>>

// tutti evaluate writes a report.
const copy = tempFolder('released')
beforeAll(() => cpSync(folder, copy, { recursive: true }))

it.each(Object.entries(uses))('%s', async (name, use) => {
  expect(plain(await use(folder))).toEqual(like(recorded('answers.json')[name]))
})

it.each(commands)('tutti %s', slow, async (command) => {
  // Printed numbers are rounded.
  const expected = like(recorded('answers.json')[command], command.includes('--json') ? 4 : 2)
  expect(withoutWording(await tutti(command, copy))).toEqual(expected)
})

it.each(Object.entries(requests))('tutti serve %s', slowExcept(0), async (args, calls) => {
  const answers = await served(args, calls, folder)
  for (const [name, answer] of Object.entries(recorded('routes.json')[args]!)) expect.soft(answers[name], name).toEqual(like(answer))
})
