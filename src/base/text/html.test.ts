import { describe, expect, it } from 'vitest'
import { fc } from '../../../tests/property.ts'
import { type Markup, escapeHtml, html, inlineJson } from './html.ts'

describe('html', () => {
  it('escapes inserted values, keeps nested markup and drops absent values', () => {
    const name = '<b title="x">&\'</b>'
    expect(String(html`<p>${name}${undefined}${false}${[html`<i>${1}</i>`, ' & ']}</p>`)).toBe(
      '<p>&lt;b title=&quot;x&quot;&gt;&amp;&#39;&lt;/b&gt;<i>1</i> &amp; </p>',
    )
  })

  it('escapes every character that could start markup or end an attribute', async () => {
    await fc.assert(fc.property(fc.string(), (text) => !/[<>"']/.test(escapeHtml(text))))
  })

  it('treats only Markup instances as markup, not data that looks like one', () => {
    const forged = JSON.parse('{"html":"<script>alert(1)</script>"}') as Markup
    expect(String(html`${forged}`)).toBe('[object Object]')
  })
})

describe('inlineJson', () => {
  it('round-trips through a script element', async () => {
    const nasty = fc.oneof(fc.string(), fc.constantFrom('</script>', '<!--<script>', ']]>', '\u2028\u2029', '&lt;', '$&'))
    await fc.assert(
      fc.property(fc.array(fc.record({ name: nasty, value: fc.integer() })), (data) => {
        const text = inlineJson(data)
        expect(text).not.toMatch(/[<>\u2028\u2029]/)
        expect(JSON.parse(text)).toEqual(data)
      }),
    )
  })
})
