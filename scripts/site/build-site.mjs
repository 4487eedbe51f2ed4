// Runs TypeDoc on the manual, and on the declarations of all entries of the package.
import { Application, Comment, Context, Converter, KindRouter, ReflectionKind, TSConfigReader } from 'typedoc'
import { load as addMissingExports } from 'typedoc-plugin-missing-exports'
import { at, readJson } from '../project.mjs'
import { addPages } from './add-pages.mjs'
import { contentsPath, ManualTheme } from './manual-theme.mjs'
import { tuneSearch } from './tune-search.mjs'

const manifest = readJson(at('package.json'))

/** TypeDoc describes a name in the first entry that exports it, so the main entry comes last. */
const entries = Object.entries(manifest.exports)
  .filter(([, target]) => target.default)
  .map(([key, target]) => ({ name: key.replace('.', manifest.name), file: target.default.replace(/\.js$/, '.d.ts') }))
  .reverse()

/** Pages keep the paths and the anchors that they have on GitHub. The README is the home page. */
class ManualRouter extends KindRouter {
  getIdealBaseName(page) {
    return page.isDocument() ? page.frontmatter.path.replace(/\.md$/, '') : `api/${super.getIdealBaseName(page)}`
  }

  getFileName(name) {
    return super.getFileName({ README: 'index', index: 'api/index' }[name] ?? name)
  }

  getSlugger(page) {
    const slugger = super.getSlugger(page)
    if (page.isDocument()) slugger.serialize = (heading) => heading.replaceAll(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-')
    return slugger
  }
}

/** TypeDoc reads only the text tokens of a heading, so its anchor and its entry in "On This Page" would lack the code. */
function keepCodeInHeadings({ tokens }) {
  for (const token of tokens.flatMap(({ children }) => children ?? []))
    if (token.type === 'code_inline') token.children = [{ type: 'text', content: token.content }]
}

/** Without the tag `@function`, the page of `const fit: typeof startFit` would show no parameters. */
function showCallablesAsFunctions() {
  const { getComment } = Context.prototype
  Context.prototype.getComment = function (symbol, kind) {
    const isCallable = kind === ReflectionKind.Variable && this.checker.getTypeOfSymbol(symbol).getCallSignatures().length > 0
    return isCallable ? new Comment([], [], new Set(['@function'])) : getComment.call(this, symbol, kind)
  }
}

/** Beside the comment of its signature, a function may get that of its file, or that of a constant that wraps it. */
function removeSecondComments({ project }) {
  for (const each of project.getReflectionsByKind(ReflectionKind.Function))
    if (each.signatures?.every(({ comment }) => comment?.summary.length > 0)) each.comment = undefined
}

/** The plugin for missing exports also adds inherited getters to the modules, where their links would lead nowhere. */
function removeStrayGetters({ project }) {
  const members = project.getReflectionsByKind(ReflectionKind.Module).flatMap(({ children }) => children ?? [])
  const getters = members.filter((each) => (each.isReference() ? each.tryGetTargetReflectionDeep() : each)?.kindOf(ReflectionKind.Accessor))
  for (const getter of getters) project.removeReflection(getter)
}

const options = {
  name: manifest.name,
  entryPoints: entries.map(({ file }) => file),
  tsconfig: at('scripts/site/tsconfig.json'),
  // The build has checked the types.
  skipErrorChecking: true,
  disableSources: true,
  excludeExternals: true,
  excludeInternal: true,
  excludeProtected: true,
  includeHierarchySummary: false,
  readme: 'none',
  theme: 'manual',
  router: 'manual',
  customCss: at('scripts/site/style.css'),
  navigation: { includeFolders: false, excludeReferences: true },
  navigationLeaves: entries.map(({ name }) => `${name}.<internal>`),
  headings: { document: false },
  visibilityFilters: { inherited: true },
  searchInDocuments: true,
  highlightLanguages: ['typescript', 'javascript', 'shellscript', 'json', 'python', 'yaml', 'ini', 'csv'],
  // With `linkify`, a file name such as model.py would become a link to another site.
  markdownItOptions: { html: true, linkify: false },
  markdownItLoader: (parser) => parser.core.ruler.push('code-in-headings', keepCodeInHeadings),
  pretty: false,
  logLevel: 'Warn',
}

/** Replaces `folder` with the site. @returns whether TypeDoc succeeded */
export async function buildSite(folder) {
  const app = await Application.bootstrap(options, [new TSConfigReader()])
  // Many options are declared in types that no entry exports. These types appear below <internal>.
  addMissingExports(app)
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, removeStrayGetters, 1)
  showCallablesAsFunctions()
  app.converter.on(Converter.EVENT_RESOLVE_END, removeSecondComments)
  tuneSearch(app.renderer)
  app.renderer.defineRouter('manual', ManualRouter)
  app.renderer.defineTheme('manual', ManualTheme)
  app.converter.on(Converter.EVENT_CREATE_DECLARATION, (_, declaration) => {
    if (declaration.parent.isProject())
      declaration.name = entries.find(({ file }) => file.replace(/^\.\/dist\/|(\/index)?\.d\.ts$/g, '') === declaration.name).name
  })
  const project = await app.convert()
  if (!project) return false
  addPages(app.converter, project, ['README.md', contentsPath])
  await app.generateDocs(project, folder)
  return !app.logger.hasErrors()
}
