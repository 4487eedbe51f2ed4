// Runs two threads, one of which loops forever, and exits as the command line does. Arguments: built package, worker module.
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const [dist, module] = process.argv.slice(2)
const load = (file) => import(pathToFileURL(join(dist, 'fabric', file)).href)
const { launch } = await load('index.js')
const { exitNow } = await load('launchers/native-exit.js')
const { error } = await launch({ fabric: 'threads', workers: 2, module: new URL(module), job: { steps: 10, endless: 1 }, timeoutMs: 1000 })
process.stdout.write(JSON.stringify(error), () => exitNow(1))
