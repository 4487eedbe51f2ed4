#!/usr/bin/env node
// `npm start`: set-up if needed, then `tutti compare` on its default preset. Further arguments go to it (`npm start -- --help`).
import { provideMnist } from './mnist.mjs'
import { at } from './project.mjs'
import { runCli } from './tutti.mjs'
import { setUp } from './setup.mjs'

const { ready, built } = await setUp({ needs: ['run'], withTypes: false })
if (ready && built && process.argv.length === 2) await provideMnist()
process.exitCode = ready && built ? await runCli(at('dist/cli/main.js'), ['compare', ...process.argv.slice(2)]) : 1
