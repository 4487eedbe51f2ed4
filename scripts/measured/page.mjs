// Fills the marked blocks of a page. A block is a function that returns its paragraphs, with links that start at `/benchmarks`.
import { posix } from 'node:path'
import * as estimators from './estimators.mjs'
import * as gpu from './gpu.mjs'
import * as networks from './networks.mjs'
import * as overview from './overview.mjs'
import * as tasks from './tasks.mjs'
import * as workers from './workers.mjs'

const blocks = { ...overview, ...networks, ...gpu, ...workers, ...estimators, ...tasks }

/** Returns the page with the current figures. */
export function withFigures(page, path) {
  const relative = (link) => posix.relative(posix.dirname(`/${path}`), link)
  return page.replace(/(<!-- results:(\w+) -->\n)[\s\S]*?(<!-- end -->)/g, (_, start, name, end) => {
    if (blocks[name] === undefined)
      throw new Error(`docs-measured: unknown block '${name}' — expected one of ${Object.keys(blocks).join(', ')}`)
    const text = blocks[name]().join('\n\n')
    return `${start}${text.replaceAll(/(?<=\]\()\/benchmarks[^)]*/g, relative)}\n${end}`
  })
}
