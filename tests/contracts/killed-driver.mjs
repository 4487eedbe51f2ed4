// A driver that prints the process ids of its workers and runs until it is killed. Arguments: built package, worker module, options as
// JSON.
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'

const [dist, module, options] = process.argv.slice(2)
const { launch } = await import(pathToFileURL(join(dist, 'fabric/index.js')).href)
await launch({
  ...JSON.parse(options),
  module: new URL(module),
  onEvent: ({ pid }) => {
    if (pid !== undefined) process.stdout.write(`${pid}\n`)
  },
})
