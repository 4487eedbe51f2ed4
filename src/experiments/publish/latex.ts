/** Tables as LaTeX, and the papers of their systems as BibTeX. */
import type { RunRow } from '../../engine/records/summary.ts'
import { systems } from '../../systems/index.ts'
import { nameOf, type Source, type Table, textOf, titleOf } from './section.ts'

const symbols: Readonly<Record<string, string>> = {
  ...{ '\\': '\\textbackslash{}', '~': '\\textasciitilde{}', '^': '\\textasciicircum{}', '<': '$<$', '>': '$>$', '|': '$|$' },
  ...{
    '[': '{[}',
    ']': '{]}',
    '*': '{*}',
    '×': '$\\times$',
    '·': '$\\cdot$',
    '±': '$\\pm$',
    '∞': '$\\infty$',
    '−': '$-$',
    '–': '--',
    '—': '---',
  },
  ...{ µ: '$\\mu$', ε: '$\\varepsilon$', '†': '\\dag{}', '’': "'", '‘': '`', '“': '``', '”': "''", '…': '\\dots{}', '²': '$^2$' },
}

/** Text that pdfLaTeX prints as it is. Characters that its fonts lack appear as their code points. */
export function latexText(text: string): string {
  return text.replaceAll(/[^\w .,:;!?'"()/=+@`-]|_/gu, (character) => {
    if ('&%$#_{}'.includes(character)) return `\\${character}`
    if (/[\s\p{Cc}]/u.test(character)) return ' '
    if (/[À-ÖØ-öø-ÿŁłŠšČčŽžĆćŚśŃń]/.test(character)) return character
    return symbols[character] ?? `{[U+${character.codePointAt(0)!.toString(16).toUpperCase()}]}`
  })
}

/** A longer table is split, because a float cannot span pages. */
const rowsPerPage = 45

/** A table for `\input`. It needs the packages booktabs and graphicx. */
export function tableLatex({ name, title, caption, columns, rows }: Table, conditions: string): string {
  const line = (cells: readonly string[]): string => `${cells.map(latexText).join(' & ')} \\\\\n`
  const bases = columns.some(({ basis }) => basis) ? line(columns.map(({ basis }) => (basis ? `(${basis})` : ''))) : ''
  const pages = Array.from({ length: Math.ceil(rows.length / rowsPerPage) }, (_, page) => {
    const shown = rows.slice(page * rowsPerPage, (page + 1) * rowsPerPage)
    return `\\begin{table}[htbp]
\\centering
\\caption{${latexText(page === 0 ? `${title}. ${caption} ${conditions}` : `${title}, continued.`)}}${page === 0 ? `\n\\label{tab:${name}}` : ''}
\\smallskip
\\resizebox{\\ifdim\\width>\\linewidth\\linewidth\\else\\width\\fi}{!}{\\footnotesize
\\begin{tabular}{${columns.map(({ unit }) => (unit === undefined ? 'l' : 'r')).join('')}}
\\toprule
${line(columns.map(titleOf))}${bases}\\midrule
${shown.map((row) => line(row.map(textOf))).join('')}\\bottomrule
\\end{tabular}}
\\end{table}
`
  })
  return pages.join('\n')
}

/** A document that includes all tables, and compiles with pdfLaTeX. */
export function latexDocument(tables: readonly Table[]): string {
  return `\\documentclass{article}
\\usepackage[T1]{fontenc}
\\usepackage[utf8]{inputenc}
\\usepackage[margin=2cm]{geometry}
\\usepackage{booktabs}
\\usepackage{graphicx}
\\begin{document}
${tables.map(({ name }) => `\\input{tables/${name}}\n\\clearpage\n`).join('')}\\end{document}
`
}

/** An entry for tutti, and one for the paper of each built-in system. The key is the id of the system. */
export function references(runs: readonly RunRow[], { version, suite }: Source): string {
  const entry = (key: string, fields: Readonly<Record<string, string | number | undefined>>): string => {
    const lines = Object.entries(fields).flatMap(([field, value]) => (value === undefined ? [] : [`  ${field} = {${value}},\n`]))
    return `@misc{${key},\n${lines.join('')}}\n`
  }
  const commits = [...new Set(runs.flatMap((run) => run.commit ?? []))]
  const note = [`Version ${version}`, commits.length > 0 && `commit ${commits.join(', ')}`, suite].filter(Boolean).join('; ')
  const title = '{tutti: parallel and distributed machine learning for TypeScript}'
  const own = entry('tutti', { author: '{The tutti authors}', title, year: runs.at(-1)?.startedAt.slice(0, 4), note: latexText(note) })
  const papers = [...new Set(runs.map((run) => run.system))].flatMap((id) => {
    const paper = Object.hasOwn(systems, id) ? systems[id]!.reference : undefined
    if (paper === undefined) return []
    const author = latexText(paper.authors.replace(/,? et al\.$/, ', others').replaceAll(', ', ' and '))
    return entry(nameOf(id), {
      author,
      title: `{${latexText(paper.title)}}`,
      howpublished: latexText(paper.venue),
      year: paper.year,
      url: paper.url,
    })
  })
  return [own, ...papers].join('\n')
}
