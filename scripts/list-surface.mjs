#!/usr/bin/env node
// Lists everything that a program can rely on in a built checkout: exports, types and their members, commands, flags, systems and workloads.
// `node scripts/list-surface.mjs [CHECKOUT]` prints the listing as JSON. tests/released/surfaces/ has one for each release.
import { readFileSync, realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

// `import` would first scan the whole compiler for its exports, which takes a second.
const ts = createRequire(import.meta.url)('typescript-6')

/** Names as one sorted string, which keeps a listing short. */
const joined = (names) => [...new Set(names)].sort().join(' ')

const isNamespace = (value) => value?.[Symbol.toStringTag] === 'Module'
const isPlainObject = (value) => typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype

/** Adds the keys of a module, and of the namespaces and plain objects in it, such as `data` and `optim`. */
function listValues(module, path, values) {
  values[path] = joined(Object.keys(module))
  if (!isNamespace(module)) return
  for (const [name, value] of Object.entries(module))
    if (isNamespace(value) || isPlainObject(value)) listValues(value, `${path}.${name}`, values)
}

/** The exported types of each entry and namespace, and their members. Protected members count, because subclasses use them. */
function listTypes(entries, dist) {
  const files = entries.map(({ file }) => file.replace(/\.js$/, '.d.ts'))
  const options = { module: ts.ModuleKind.NodeNext, lib: ['lib.es2023.d.ts'], types: [], strict: true }
  const program = ts.createProgram(files, options, { ...ts.createCompilerHost(options), jsDocParsingMode: ts.JSDocParsingMode.ParseNone })
  const checker = program.getTypeChecker()
  const [types, members] = [{}, {}]
  const isVisible = ({ name, declarations = [] }) =>
    !/^(#|__[#@])/.test(name) &&
    declarations.some(
      (each) => resolve(each.getSourceFile().fileName).startsWith(dist) && !(ts.getCombinedModifierFlags(each) & ts.ModifierFlags.Private),
    )
  const membersOf = (type) => {
    if (type.isUnion()) return type.types.flatMap(membersOf)
    if (type.isStringLiteral()) return [`'${type.value}'`]
    return checker
      .getPropertiesOfType(type)
      .filter(isVisible)
      .map(({ name }) => name)
  }
  const visit = (module, path) => {
    const names = []
    for (const exported of checker.getExportsOfModule(module)) {
      const symbol = exported.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported
      const name = `${path}.${exported.name}`
      if (symbol.flags & ts.SymbolFlags.Module) visit(symbol, name)
      if (!(symbol.flags & ts.SymbolFlags.Type)) continue
      names.push(exported.name)
      const statics = symbol.flags & ts.SymbolFlags.Class ? membersOf(checker.getTypeOfSymbol(symbol)) : []
      const all = [...membersOf(checker.getDeclaredTypeOfSymbol(symbol)), ...statics.map((each) => `static:${each}`)]
      if (all.length > 0) members[name] = joined(all)
    }
    if (names.length > 0) types[path] = joined(names)
  }
  for (const [at, { name }] of entries.entries()) visit(checker.getSymbolAtLocation(program.getSourceFile(files[at])), name)
  return { types, members }
}

/** Adds the flags of a command and of its subcommands. `=` marks a flag that takes a value. */
function listCommands(command, path, commands) {
  const flagsOf = ({ short, long, required }) => [short, long].filter(Boolean).map((flag) => (required ? `${flag}=` : flag))
  commands[path] = joined(command.options.flatMap(flagsOf))
  for (const each of command.commands) for (const name of [each.name(), ...each.aliases()]) listCommands(each, `${path} ${name}`, commands)
}

/** The options of a system, as `name=default` and `name:choice`. A former default counts as long as resumed runs keep it. */
const optionsOf = ({ options }) =>
  joined(
    Object.entries(options).flatMap(([name, { default: byDefault, formerDefault, choices = [] }]) => [
      `${name}=${typeof byDefault === 'object' ? JSON.stringify(byDefault) : byDefault}`,
      ...(formerDefault === undefined ? [] : [`${name}=${formerDefault}`]),
      ...choices.map((choice) => `${name}:${choice}`),
    ]),
  )

/** The listing of the built checkout in `root`. Each section maps a place, such as `tutti.data` or `tutti run`, to its names. */
export async function listSurface(checkout) {
  const root = realpathSync(checkout)
  const load = (file) => import(pathToFileURL(file).href)
  const entries = Object.entries(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).exports)
    .filter(([, target]) => typeof target === 'object')
    .map(([entry, target]) => ({ name: `tutti${entry.slice(1)}`, file: join(root, target.default) }))
  const [values, commands] = [{}, {}]
  for (const { name, file } of entries) listValues(await load(file), name, values)
  const { createProgram } = await load(join(root, 'dist/cli/program.js'))
  listCommands(createProgram({ output: { stdout: { write: () => true } } }), 'tutti', commands)
  const { systems, workloads } = await load(entries.find(({ name }) => name === 'tutti').file)
  return {
    values,
    ...listTypes(entries, join(root, 'dist')),
    commands,
    systems: Object.fromEntries(Object.entries(systems).map(([id, system]) => [id, optionsOf(system)])),
    workloads: { ids: joined(Object.values(workloads).map(({ id }) => id)) },
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) console.log(JSON.stringify(await listSurface(process.argv[2] ?? '.'), null, 2))
