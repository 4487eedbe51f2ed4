/** The tarball of a clone without dist/, installed into an empty project, without install scripts. */
import { execFileSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { copyFile, cp, mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type BuildOptions } from 'esbuild'
import { publint } from 'publint'
import { formatMessage } from 'publint/utils'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { readRun } from '../../dist/index.js'
import { type Ended, run } from './run.ts'
import { columns, patients, writeTable } from '../sites/patients.ts'
import { skipsWithout } from '../skips-without.ts'
import { release } from '../slow.ts'
import { bare, hasSshHosts, nodeMount, SshHosts } from '../ssh/ssh-hosts.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  version: string
  exports: Record<string, string | Record<string, string>>
}

let home: string
let project: string
let packed: readonly string[]

const node = (...args: string[]): Promise<Ended> => run(process.execPath, args, project)

async function install(name: string): Promise<void> {
  const result = await run(
    'npm',
    ['install', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund', '--omit=dev', name],
    project,
  )
  expect(result.status, result.stderr).toBe(0)
}

/** The build before the tests has compiled the same kernels and checked the same types, so the build of this copy repeats neither. */
async function copyClone(clone: string): Promise<void> {
  await mkdir(join(clone, '.build'), { recursive: true })
  const files = readdirSync(root, { withFileTypes: true }).filter((entry) => entry.isFile() && entry.name !== '.git')
  // The stamp of the kernels depends on the times of the files, which Node's own `cp` would round.
  execFileSync('cp', ['-pR', 'src', 'scripts', 'docs', 'examples', ...files.map((file) => file.name), clone], { cwd: root })
  await copyFile(join(root, '.build/kernels.stamp'), join(clone, '.build/kernels.stamp'))
  const config = JSON.parse(readFileSync(join(root, 'tsconfig.build.json'), 'utf8'))
  config.compilerOptions.noCheck = true
  await writeFile(join(clone, 'tsconfig.build.json'), JSON.stringify(config))
  await symlink(join(root, 'node_modules'), join(clone, 'node_modules'), 'junction')
}

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'tutti-pack-'))
  const clone = join(home, 'clone')
  await copyClone(clone)
  const variables = { TUTTI_PLATFORMS: '', NODE_OPTIONS: `--require "${join(root, 'tests/pack/without-compression.cjs')}"` }
  const pack = await run('npm', ['pack', '--json', '--pack-destination', home], clone, variables)
  expect(pack.status, pack.stderr).toBe(0)
  const [tarball] = JSON.parse(pack.stdout) as [{ filename: string; files: { path: string }[] }]
  packed = tarball.files.map((file) => file.path)
  project = join(home, 'project')
  await mkdir(project)
  // What `npm init -y` writes.
  await writeFile(join(project, 'package.json'), '{"name":"project","version":"1.0.0","main":"index.js","type":"commonjs"}')
  await install(join(home, tarball.filename))
}, 600_000)

afterAll(async () => {
  await rm(home, { recursive: true, force: true })
})

describe('the tarball', () => {
  it('contains what package.json lists, and nothing else', () => {
    const promised = Object.values(manifest.exports).flatMap((target) => (typeof target === 'string' ? [target] : Object.values(target)))
    for (const file of promised) expect(packed).toContain(file.replace('./', ''))
    for (const file of ['LICENSE', 'NOTICE', 'README.md', 'CHANGELOG.md', 'dist/cli/main.js', 'dist/base/kernels/kernels.wasm'])
      expect(packed).toContain(file)
    expect(packed).toContain('dist/systems/reinforcement/parts/gym/bridge.py')
    const stray = packed.filter(
      (file) => !/^(dist|docs|examples)\//.test(file) && !/^(package\.json|LICENSE|NOTICE|(README|CHANGELOG|CONTRIBUTING)\.md)$/.test(file),
    )
    expect(stray).toEqual([])
    expect(packed.filter((file) => /\.test\.|tsbuildinfo|\/client\//.test(file))).toEqual([])
  })

  it.each(['docs', 'examples'])('contains all files of %s/', (folder) => {
    const files = readdirSync(join(root, folder), { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
    expect(packed).toEqual(expect.arrayContaining(files.map((file) => relative(root, join(file.parentPath, file.name)))))
  })

  it('contains every file and folder that the README links to', () => {
    const links = readFileSync(join(root, 'README.md'), 'utf8').matchAll(/(?:\]\(|(?:href|src)=")(?![a-z]+:)([^)"#\s]+)/g)
    const targets = Array.from(links, ([, target]) => join(target!, '/'))
    expect(targets).not.toEqual([])
    expect(targets.filter((target) => !packed.some((file) => `${file}/`.startsWith(target)))).toEqual([])
  })

  it('contains ONNX Runtime for this platform only, with its licences', () => {
    const platforms = packed.flatMap((file) => /napi-v6\/(\w+\/\w+)/.exec(file)?.[1] ?? [])
    expect([...new Set(platforms)]).toEqual([`${process.platform}/${process.arch}`])
    for (const file of ['onnxruntime-node/LICENSE', 'onnxruntime-node/ThirdPartyNotices.txt', 'onnx-proto/LICENSE'])
      expect(packed).toContain(`dist/vendor/${file}`)
  })

  it('has only install scripts that contact nothing but the registry, like a clone', () => {
    const withScripts = (folder: string): string[] => {
      const lock = readFileSync(join(folder, 'package-lock.json'), 'utf8')
      const { packages } = JSON.parse(lock) as { packages: Record<string, { hasInstallScript?: boolean }> }
      const paths = Object.keys(packages).filter((path) => packages[path]!.hasInstallScript)
      // Only test tools on macOS use fsevents.
      return paths.map((path) => path.split('/').at(-1)!).filter((name) => name !== 'fsevents')
    }
    // Read the script of a new package before you add it here.
    expect(withScripts(project)).toEqual(['esbuild', 'koffi'])
    expect(withScripts(root)).toEqual(['esbuild', 'koffi', 'protobufjs'])
  })

  it('passes publint', async () => {
    const { messages, pkg } = await publint({ pkgDir: join(home, 'project', 'node_modules', 'tutti'), strict: true, pack: false })
    expect(messages.map((message) => formatMessage(message, pkg!))).toEqual([])
  })
})

describe.concurrent('a new project with the tarball installed', () => {
  const names = Object.keys(manifest.exports).filter((name) => name !== './package.json')
  const bin = (): string => join(project, 'node_modules', '.bin', 'tutti')

  it.for([
    ['import', 'entries.mjs', 'await import'],
    ['require', 'entries.cjs', 'require'],
  ] as const)('loads every entry point with %s', async ([, file, load], { expect }) => {
    const lines = names.map((name) => {
      const entry = name.replace('.', 'tutti')
      return `if (Object.keys(${load}('${entry}')).length === 0) throw new Error('${entry} is empty')`
    })
    await writeFile(join(project, file), lines.join('\n'))
    const { status, stderr } = await node('--no-warnings', file)
    expect([status, stderr]).toEqual([0, ''])
  })

  it('has types that compile in strict projects, with every module resolution, with and without the types of Node', async ({ expect }) => {
    const lines = names.map((name, index) => `import * as entry${index} from '${name.replace('.', 'tutti')}'`)
    const used = `export const entries = [${names.map((_, index) => `entry${index}`).join(', ')}]`
    const title = `export const title: string = entry0.systems.bsp.title`
    await writeFile(join(project, 'entries.ts'), [...lines, used, title].join('\n'))
    await writeFile(join(project, 'misspelt.ts'), [lines[0], 'export const run = entry0.train({ modell: 1 })'].join('\n'))
    const compile = (...how: string[]): Promise<Ended> => {
      // Only older compilers find modules as Node 10 did.
      const compiler = how.includes('node10') ? 'typescript-6' : 'typescript'
      return node(join(root, 'node_modules', compiler, 'bin', 'tsc'), '--strict', '--noEmit', '--target', 'es2022', ...how)
    }
    const ofNode = ['--lib', 'es2023', '--types', 'node', '--typeRoots', join(root, 'node_modules', '@types')]
    const [nodenext, bundler, node10, withoutBrowser] = await Promise.all([
      compile('--module', 'nodenext', 'entries.ts', 'misspelt.ts'),
      // The first call checks the declarations, so these two only check how they are resolved.
      compile('--skipLibCheck', '--module', 'esnext', '--moduleResolution', 'bundler', 'entries.ts'),
      compile('--skipLibCheck', '--module', 'commonjs', '--moduleResolution', 'node10', '--ignoreDeprecations', '6.0', 'entries.ts'),
      compile('--module', 'nodenext', ...ofNode, 'entries.ts'),
    ])
    expect(nodenext.stdout.match(/^\S.*error TS.*$/gm)).toEqual([expect.stringMatching(/^misspelt\.ts/)])
    expect(nodenext.stdout).toContain('modell')
    expect([bundler.stdout, node10.stdout, withoutBrowser.stdout]).toEqual(['', '', ''])
  })

  it('has a working command', async ({ expect }) => {
    expect(existsSync(bin())).toBe(true)
    const { status, stdout } = await run(bin(), ['--version'], project)
    expect([status, stdout.trim()]).toEqual([0, manifest.version])
    const doctor = await run(bin(), ['doctor', '--json'], project)
    expect(JSON.parse(doctor.stdout)).toMatchObject({ ok: true })
  })

  it('runs an ONNX file with its own copy of ONNX Runtime', async ({ expect }) => {
    const program = `
      import { LinearRegression, OnnxModel } from 'tutti'
      const model = await new LinearRegression().fit([[1], [2], [3]], [2, 4, 6])
      await model.save('line.onnx')
      const loaded = OnnxModel.read('line.onnx')
      console.log((await loaded.predict([[4]]))[0].toFixed(2))`
    await writeFile(join(project, 'onnx.mjs'), program)
    expect(existsSync(join(project, 'node_modules/onnxruntime-node'))).toBe(false)
    expect(await node('onnx.mjs')).toEqual({ status: 0, stdout: '8.00\n', stderr: '' })
  })

  it('runs a group of sites', async ({ expect }) => {
    const rows = [0, 1].flatMap((site) => patients(site, 150).map((row) => [...row, site]))
    const flags = ['--data', writeTable(project, 'patients.csv', rows, [...columns, 'site']), '--by', 'site', '--target', 'stroke']
    const { status, stdout, stderr } = await run(
      bin(),
      ['group', 'demo', ...flags, '--estimator', 'gaussian-nb', '--out', 'group'],
      project,
    )
    expect([status, stdout], stderr).toEqual([0, expect.stringContaining('rows at 2 sites')])
  })

  it('explains what to do if it was bundled', async ({ expect }) => {
    const program = "import { LinearRegression } from 'tutti'\nawait new LinearRegression().fit([[1], [2]], [1, 2])\n"
    await writeFile(join(project, 'app.mjs'), program)
    const common: BuildOptions = { absWorkingDir: project, entryPoints: ['app.mjs'], bundle: true, platform: 'node', format: 'esm' }
    await build({ ...common, outfile: 'all/in/one.mjs', logLevel: 'silent' })
    expect((await node('all/in/one.mjs')).stderr).toContain('mark tutti as external, such as with esbuild --external:tutti')
    await build({ ...common, outfile: 'apart.mjs', external: ['tutti'] })
    expect(await node('apart.mjs')).toMatchObject({ status: 0, stderr: '' })
  })

  it('runs a copy of a packed example', release, async ({ expect }) => {
    // This example needs no dataset. tests/examples runs all examples.
    await cp(join(project, 'node_modules/tutti/examples'), join(project, 'examples'), { recursive: true })
    const { status, stdout, stderr } = await run(bin(), ['exec', 'examples/own-table.ts'], project)
    expect([status, stderr]).toEqual([0, ''])
    expect(stdout).toMatch(/^accuracy on new rows \d/m)
    expect(existsSync(join(project, 'runs', 'own-table', 'model.onnx'))).toBe(true)
  })
}, 300_000)

it.skipIf(skipsWithout('test hosts', hasSshHosts))('the installed package fits a table on a host that has only sshd', release, async () => {
  const mounts = { '/srv/my project': project, ...nodeMount, '/srv/examples': join(root, 'examples') }
  await using hosts = await SshHosts.start({ a: { kind: 'mpi', mounts }, b: bare }, { freshKit: true })
  const fit = 'fit /srv/examples/customers.csv --target stays --estimator logistic-regression --no-refit --out /shared/run'
  const { code, stderr } = await hosts.run(
    'a',
    `'/srv/my project/node_modules/.bin/tutti' ${fit} --fabric mpi --workers 2 --hosts a,other@b`,
  )
  expect([code, stderr]).toEqual([0, expect.stringMatching(/sending Node, tutti, .* to other@b:/)])
  expect(readRun(join(hosts.shared, 'run')).ranks.map(({ host }) => host)).toEqual(['a', 'b'])
})

it('Jest loads the package with require, and it computes there', { ...release, timeout: 300_000 }, async () => {
  // Jest 29 gives tests less of Node than later versions, and many projects use it.
  await install('jest@29')
  const file = join(root, 'tests/docs/prices.parquet')
  const tests = `
      const { data, fit, LinearRegression, TuttiError } = require('tutti')
      test('estimators', async () => {
        const model = await new LinearRegression().fit([[1], [2], [3]], [2, 4, 6])
        expect((await model.predict([[4]]))[0]).toBeCloseTo(8)
        expect(() => new LinearRegression().predict([[4]])).toThrow(TuttiError)
      })
      test('files', async () => expect((await data.readFile(${JSON.stringify(file)}, { target: 'price' })).rows).toBeGreaterThan(0))
      test.each(['virtual', 'threads'])('a system on %s', async (fabric) => {
        const blobs = await data.generate('blobs', { rows: 60, seed: 1 })
        const { state } = await fit({ system: 'km-lloyd', data: blobs, fabric, workers: 2 })
        expect(Object.keys(state).length).toBeGreaterThan(0)
      }, 60_000)`
  await writeFile(join(project, 'jest.test.js'), tests)
  const { status, stderr } = await node('node_modules/jest/bin/jest.js', 'jest.test.js')
  expect([status, stderr]).toEqual([0, expect.stringContaining('4 passed')])
})
