/**
 * Finds elements in the simple XML of workbooks and of labels, without building a tree.
 * The library fast-xml-parser takes three times as long for the labels of Pascal VOC, and adds 2 MB to an installation.
 */
const patterns = new Map<string, RegExp>()

function pattern(source: string, flags: string): RegExp {
  const known = patterns.get(source) ?? new RegExp(source, flags)
  patterns.set(source, known)
  return known
}

/** Finds all XML elements with this name and any namespace prefix. Each match has the attributes and the content. */
export function elements(xml: string, name: string): RegExpExecArray[] {
  const found = [...xml.matchAll(pattern(`<(?:\\w+:)?${name}\\b([^<>]*?)(?:/>|>([\\s\\S]*?)(?:</(?:\\w+:)?${name}>|($)))`, 'g'))]
  requireEnd(found.at(-1)?.[3])
  return found
}

/** An element without an end tag matches up to the end of the text, because failing there for each element would take quadratic time. */
export function requireEnd(endOfText: string | undefined): void {
  if (endOfText !== undefined) throw new Error('an XML element that does not end')
}

export function xmlAttribute(attributes: string, name: string): string | undefined {
  const match = pattern(`(?:^|\\s)${name}=(?:"([^"]*)"|'([^']*)')`, '').exec(attributes)
  const found = match?.[1] ?? match?.[2]
  return found === undefined ? undefined : withoutEntities(found)
}

const entities: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'" }

export function withoutEntities(text: string): string {
  if (!text.includes('&')) return text
  return text.replaceAll(/&(?:#x([\da-f]+)|#(\d+)|(\w+));/gi, (all, hex?: string, digits?: string, name?: string) =>
    name === undefined ? String.fromCodePoint(hex === undefined ? Number(digits) : Number.parseInt(hex, 16)) : (entities[name] ?? all),
  )
}
