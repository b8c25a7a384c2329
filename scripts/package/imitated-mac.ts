// A Mac for tests, as far as Linux can imitate one: Node reports macOS, pnpm installs the packages for macOS,
// and the PATH has bsdtar and BusyBox instead of the GNU tools.
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export interface ImitatedMac {
  readonly home: string
  /** A copy of the repository in which nothing is installed yet. */
  readonly clone: string
  readonly env: NodeJS.ProcessEnv
}

type Cpu = 'x64' | 'arm64'

const root = fileURLToPath(new URL('../..', import.meta.url))
const BUSYBOX_TOOLS = 'cat cut dirname env grep head id ls mkdir od printf readlink rm sed tr'.split(' ')
/** The first eight bytes of a 64-bit Mach-O file: its magic number and its CPU type. */
const MACH_O_HEADS = { x64: 'cffaedfe07000001', arm64: 'cffaedfe0c000001' }

const which = (name: string): string =>
  realpathSync(execFileSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).trim())

const writeScript = (path: string, text: string): void =>
  writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 })

/** Returns the NODE_OPTIONS that make Node report a Mac. `kernel` is the version of Darwin. */
export const macNodeOptions = (cpu: Cpu, kernel = '24.0.0'): string => {
  const code = `import os from 'node:os'; import { syncBuiltinESMExports } from 'node:module'
Object.defineProperties(process, { platform: { value: 'darwin' }, arch: { value: '${cpu}' } })
Object.assign(os, { arch: () => '${cpu}', platform: () => 'darwin', release: () => '${kernel}' })
syncBuiltinESMExports()`
  return `--import=data:text/javascript,${encodeURIComponent(code)}`
}

/** Defines `stand_in FILE COMMAND`, which replaces a Mach-O file with a script, and fails for any other file. */
const standInFunction = (cpu: Cpu): string => String.raw`stand_in() {
  [ "$(od -An -tx1 -N8 "$1" | tr -d ' ')" = ${MACH_O_HEADS[cpu]} ] || { echo "$1 isn't Mach-O for ${cpu}" >&2; exit 1; }
  rm "$1" && printf '#!/bin/sh\n# Stands in for the Mach-O file %s\nexec "%s" "$@"\n' "$1" "$2" >"$1" && /bin/chmod +x "$1"
}`

/** Wraps npm and pnpm, so that each program for macOS is replaced with its Linux build once it is installed. */
const writePackageManagers = (bin: string, cpu: Cpu): void => {
  const pnpm = join(root, `toolchain/node_modules/@pnpm/exe.linux-${process.arch}/pnpm`)
  const esbuild = createRequire(import.meta.resolve('esbuild')).resolve(
    `@esbuild/linux-${process.arch}/bin/esbuild`,
  )
  writeScript(
    join(bin, 'linux-pnpm'),
    `${standInFunction(cpu)}
# Otherwise pnpm would add the packages for Linux before it runs a script.
[ "$1" = install ] || exec "${pnpm}" --config.verify-deps-before-run=false "$@"
"${pnpm}" "$@" --os=darwin --cpu=${cpu} || exit
stand_in "$(readlink -f node_modules/.bin/node)" "${process.execPath}"
stand_in node_modules/.pnpm/@esbuild+darwin-${cpu}@*/node_modules/@esbuild/*/bin/esbuild "${esbuild}"`,
  )
  writeScript(
    join(bin, 'npm'),
    `${standInFunction(cpu)}
node "${which('npm')}" "$@" || exit
[ "$1" != ci ] || stand_in node_modules/@pnpm/exe.darwin-${cpu}/pnpm "${bin}/linux-pnpm"`,
  )
}

const copyRepository = (clone: string): void => {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard']
  const files = execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\0')
  for (const file of files)
    if (file !== '' && existsSync(join(root, file))) cpSync(join(root, file), join(clone, file))
}

/** Sets up a user's home in an empty folder. */
export const createImitatedMac = (home: string, cpu: Cpu): ImitatedMac => {
  const bin = join(home, 'bin')
  const clone = join(home, 'drover')
  mkdirSync(bin)
  const programs = { node: process.execPath, sh: which('bash'), tar: which('bsdtar') }
  for (const [name, target] of Object.entries(programs)) symlinkSync(target, join(bin, name))
  for (const name of BUSYBOX_TOOLS) symlinkSync(which('busybox'), join(bin, name))
  writeScript(join(bin, 'uname'), `[ "$1" = -m ] && echo ${cpu === 'x64' ? 'x86_64' : cpu} || echo Darwin`)
  // A Mac has a strip, but it can't read ELF files.
  writeScript(join(bin, 'strip'), 'exit 1')
  writePackageManagers(bin, cpu)
  copyRepository(clone)
  // The user's npm settings name the registry and the cache.
  const npm = (key: string): string =>
    execFileSync('npm', ['config', 'get', key], { encoding: 'utf8' }).trim()
  if (existsSync(npm('userconfig'))) symlinkSync(npm('userconfig'), join(home, '.npmrc'))
  const env = { HOME: home, PATH: bin, SHELL: '/bin/zsh', NODE_OPTIONS: macNodeOptions(cpu) }
  return { home, clone, env: { ...process.env, ...env, npm_config_cache: npm('cache') } }
}
