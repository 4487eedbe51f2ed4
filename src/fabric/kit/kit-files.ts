/** Lists the contents of a kit: the driver's Node, tutti with its packages, Open MPI and oneDNN. It has no file of the user. */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { isOpenMpi4 } from '../requirements.ts'
import { TransportError } from '../../base/errors.ts'
import { findProgram } from '../../base/files/find-program.ts'
import { type Installation, mpiSettingsFiles, outputOf, prefixOf } from './installation.ts'

/** For each path in the kit, the file or folder on this machine. */
export type KitFiles = Map<string, string>

/** Packages that no worker loads: the bundler, the calendars, and the clients of sites and databases. */
const driverOnly = /^(esbuild|date-holidays|aedes|mqtt|noise-handshake|selfsigned|valibot|ws|pg.*)$/
/** Libraries that must match the system of the host. */
const systemLibrary = /^(ld-linux|lib(c|m|mvec|dl|rt|util|resolv|pthread)\.so)/
/** The hosts have their own C++ libraries, which suit their C library. Only a copy in an environment such as conda's may be newer. */
const systemCppLibrary = /^(\/usr)?\/lib.*\/lib(stdc\+\+|gcc_s)\.so/
/** Plug-ins for fast networks need drivers on the host. The others serve OpenSHMEM, MPI-IO and GPUs. */
const unusedPlugin = /uc[xtc]|ofi|psm|openib|usnic|hcoll|romio|cuda|rocm|_(atomic|memheap|scoll|spml|sshmem)_/

const namesIn = (folder: string): string[] => (existsSync(folder) ? readdirSync(folder) : [])

/** tutti and the packages that it needs, wherever the package manager has put them. */
export function packageFiles(root: string): KitFiles {
  const files: KitFiles = new Map(['package.json', 'dist', 'LICENSE', 'NOTICE'].map((name) => [`tutti/${name}`, join(root, name)]))
  const packages = new Map([['tutti', root]])
  for (const [place, folder] of packages) {
    for (const [name, source] of dependenciesOf(folder, folder === root)) {
      if (folder === root && driverOnly.test(name)) continue
      const seen = visiblePackage(packages, place, name)
      if (seen === source) continue
      // A second version goes below the package that needs it.
      const target = `${seen === undefined ? 'tutti' : place}/node_modules/${name}`
      packages.set(target, source)
      for (const entry of namesIn(source)) if (entry !== 'node_modules') files.set(`${target}/${entry}`, join(source, entry))
    }
  }
  return files
}

/** The source of the package that Node would find from a place in the kit. */
function visiblePackage(packages: KitFiles, place: string, name: string): string | undefined {
  return place === '.' ? undefined : (packages.get(`${place}/node_modules/${name}`) ?? visiblePackage(packages, dirname(place), name))
}

/** @param withPeers - The peers of other packages are tools such as the compiler, or are among those of tutti */
function* dependenciesOf(folder: string, withPeers: boolean): Generator<[name: string, folder: string]> {
  const manifest = join(folder, 'package.json')
  const { dependencies, optionalDependencies, peerDependencies } = JSON.parse(readFileSync(manifest, 'utf8')) as Record<string, object>
  // Node has no search paths for a package with the name of a built-in module, such as `buffer`.
  const paths = createRequire(manifest).resolve.paths('any') ?? []
  for (const name of Object.keys({ ...dependencies, ...optionalDependencies, ...(withPeers && peerDependencies) })) {
    const found = paths.map((path) => join(path, name)).find((path) => existsSync(join(path, 'package.json')))
    if (found !== undefined && !/musl|^@types\//.test(name)) yield [name, realpathSync(found)]
  }
}

/** Node, Open MPI and oneDNN, with their libraries. @throws {TransportError} if a part of Open MPI cannot be found */
export async function nativeFiles({ mpirun, mpi, oneDnn }: Installation): Promise<KitFiles> {
  const prefix = prefixOf(mpirun)
  const programOf = (name: string): string => {
    const path = existsSync(join(prefix, 'bin', name)) ? join(prefix, 'bin', name) : findProgram(name)
    if (path !== undefined) return path
    throw new TransportError(`hosts: cannot copy Open MPI — expected ${name} beside ${mpirun}, got none (add its folder to the PATH)`)
  }
  const [info, daemon] = [programOf('ompi_info'), programOf(isOpenMpi4(mpi) ? 'orted' : 'prted')]
  const paths = await outputOf(info, ['--path', 'all', '--parsable'])
  const reported = (name: string): string => new RegExp(`^path:${name}:(.*)`, 'm').exec(paths)?.[1] ?? ''
  // The build of pip reports the folder in which it was made.
  const folderOf = (name: string): string => reported(name).replace(reported('prefix'), () => prefix)
  const files: KitFiles = new Map([
    ['bin/node', process.execPath],
    ['bin/mpirun', mpirun],
    [`bin/${basename(daemon)}`, daemon],
    ...pluginsIn(folderOf('pkglibdir'), 'lib/openmpi'),
  ])
  if (oneDnn !== undefined) files.set('lib/libdnnl.so', oneDnn)
  await addLibraries(files, [info, ...files.values()])
  const pmix = realpathSync(files.get('lib/libpmix.so.2') ?? mpirun)
  const pmixPlugins = new Map(pluginsIn(join(dirname(pmix), 'pmix'), 'lib/pmix'))
  await addLibraries(files, [...pmixPlugins.values()])
  const others: [string, string][] = [
    ...pmixPlugins,
    ['share/openmpi', folderOf('pkgdatadir')],
    ['share/pmix', join(prefix, 'share/pmix')],
    ['share/pmix', join(prefixOf(pmix), 'share/pmix')],
    ['share/prte', join(prefixOf(daemon), 'share/prte')],
    ...mpiSettingsFiles().map((file): [string, string] => [`etc/${basename(file)}`, file]),
  ]
  return new Map([...files, ...others.filter(([, source]) => existsSync(source))])
}

function pluginsIn(folder: string, place: string): [string, string][] {
  const names = namesIn(folder).filter((name) => /mca_.*\.so$/.test(name) && !unusedPlugin.test(name))
  return names.map((name) => [`${place}/${name}`, join(folder, name)])
}

async function addLibraries(files: KitFiles, users: readonly string[]): Promise<void> {
  // A program finds its libraries from its real folder.
  const listing = await outputOf(
    'ldd',
    users.map((path) => realpathSync(path)),
  )
  for (const [, name, path] of listing.matchAll(/^\s+([^\s/]+) => (\/.*) \(0x/gm))
    if (!systemLibrary.test(name!) && !systemCppLibrary.test(path!)) files.set(`lib/${name}`, path!)
}
