import { findProgram } from '../../../base/files/find-program.ts'
import { type Check, installHint, missing, ok, outputOf } from './check.ts'

/** Checks the optional tools that readers, environments, tests, benchmarks and reports use. */
export function toolChecks(): Check[] {
  const packages = outputOf(process.env['TUTTI_PYTHON'] || 'python3', ['-c', listPackages])?.split('\n')
  const browsers = ['chromium', 'chromium-browser', 'google-chrome']
  const compilers = ['cc', 'gcc', 'clang']
  return [
    namespaceCheck(),
    programCheck('Chromium', browsers, 'tests of the report are skipped', installHint('chromium', '--cask chromium')),
    peersCheck(packages),
    gymnasiumCheck(packages),
    programCheck('C compiler', compilers, 'tutti bench allreduce measures without its C baseline', installHint('gcc libc6-dev', 'gcc')),
    programCheck('ffmpeg', ['ffmpeg'], 'clips and compressed recordings cannot be read', installHint('ffmpeg', 'ffmpeg')),
  ]
}

function namespaceCheck(): Check {
  const name = 'network namespaces'
  if (process.platform !== 'linux') return missing(name, 'only on Linux: slow networks are simulated instead', 'nothing to do')
  if (findProgram('ip') === undefined) return missing(name, 'no ip command', installHint('iproute2'))
  if (findProgram('unshare') !== undefined && outputOf('unshare', ['--net', 'true']) !== undefined)
    return ok(name, 'allowed: this machine can emulate several hosts with slow links')
  return missing(name, 'not allowed: tests with several hosts are skipped', 'run as root, or give the container CAP_SYS_ADMIN')
}

/** Looks for the first of `programs` on the PATH. @param loss - What happens without it */
function programCheck(name: string, programs: readonly string[], loss: string, mend: string): Check {
  const found = findProgram(...programs)
  if (found === undefined) return missing(name, `not found: ${loss}`, mend)
  return ok(name, found)
}

const listPackages = `import importlib.metadata as m
for p in ['torch', 'scikit-learn', 'numpy', 'gymnasium', 'ale-py']:
    try: print(p, m.version(p))
    except Exception: pass`

/** The installed Python packages, each as its name and version. Undefined if there is no Python. */
type Packages = readonly string[] | undefined

function versionsOf(packages: Packages, ...names: readonly string[]): string | undefined {
  return packages?.filter((line) => names.some((name) => line.startsWith(`${name} `))).join(', ')
}

function gymnasiumCheck(packages: Packages): Check {
  const [name, mend] = ['Gymnasium', 'pip install gymnasium ale-py, or set TUTTI_PYTHON to a Python that has them']
  const found = versionsOf(packages, 'gymnasium', 'ale-py')
  if (!found?.includes('gymnasium')) return missing(name, 'not found: environments such as gym:CartPole-v1 do not run', mend)
  return ok(name, found.includes('ale-py') ? found : `${found}; Atari games also need ale-py`)
}

function peersCheck(packages: Packages): Check {
  const name = 'Python peers'
  const mend = 'pip install torch==2.13.0 scikit-learn==1.9.1'
  const found = versionsOf(packages, 'torch', 'scikit-learn', 'numpy')
  if (found === undefined)
    return missing(
      name,
      'no python3: tutti bench measures without a baseline',
      `${installHint('python3 python3-pip', 'python')}, then ${mend}`,
    )
  const isComplete = found.includes('torch') && found.includes('scikit-learn')
  return isComplete ? ok(name, found) : missing(name, `${found || 'none installed'}: some benchmarks measure without a baseline`, mend)
}
