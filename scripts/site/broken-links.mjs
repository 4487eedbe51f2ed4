// Checks the links, anchors and pictures of a built site.
import { readFileSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { unescape as decode } from 'node:querystring'
import { filesBelow } from '../project.mjs'

const valuesOf = (html, pattern) => new Set(Array.from(html.matchAll(pattern), ([, value]) => value))

function readPage(file) {
  const html = /\.(html|svg)$/.test(file) ? readFileSync(file, 'utf8') : ''
  return { anchors: valuesOf(html, /<\w[^<>]*?\sid="([^"]*)"/g), links: valuesOf(html, /<\w[^<>]*?\s(?:href|src)="([^"]*)"/g) }
}

/** Returns one message for each broken link below `folder`. Links to other sites are not checked. */
export function brokenLinks(folder) {
  const pages = new Map(filesBelow(folder).map((file) => [file, readPage(file)]))
  const messages = []
  for (const [file, { links }] of pages) {
    for (const link of links) {
      if (/^([a-z]+:|\/\/)/.test(link)) continue
      const [path, anchor] = link.split('#').map((part) => decode(part.replace(/\?.*/, '')))
      const target = pages.get(path === '' ? file : resolve(dirname(file), path))
      if (target && (!anchor || target.anchors.has(anchor))) continue
      messages.push(`broken link in ${relative(folder, file)} — expected an existing ${target ? 'anchor' : 'file'}, got ${link}`)
    }
  }
  return messages
}
