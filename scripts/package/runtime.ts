import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { type Arch, ARCHES, nativeArch } from './arches.ts'
import { elfMachine, setRunPath } from './elf.ts'
import { InstallError } from './install-error.ts'
import { downloadLibatomic, LIBATOMIC, LIBATOMIC_VERSION } from './libatomic.ts'

/** The repository root, and a cache folder that may be deleted at any time. */
export interface BuildPaths {
  readonly root: string
  readonly cache: string
}

/** A Node binary and its licence. */
export interface NodeRuntime {
  readonly node: string
  readonly license: string
}

/** Node for a Linux host, with the library that it needs there. */
export interface HostRuntime extends NodeRuntime {
  readonly libatomic: string
}

/** Where a release has libatomic. It has one for each architecture, because its Node is unpacked on the host. */
export const libraryFolderOf = (arch: Arch): string => `lib/${arch}`

const runtimeIn = (npmPackage: string): NodeRuntime => ({
  node: join(npmPackage, 'bin/node'),
  license: join(npmPackage, 'LICENSE'),
})

/** Returns the Node that pnpm has installed for this machine. scripts/run.mjs derives the same name. */
export const installedNode = (root: string): NodeRuntime => {
  const system = `${process.platform}-${process.arch}`
  return runtimeIn(join(root, `node_modules/node-${system === 'darwin-arm64' ? 'bin-' : ''}${system}`))
}

/** Returns the Node for this machine's CLI. A Mac's isn't stripped, which would break its code signature. */
export const cliRuntime = async (places: BuildPaths): Promise<NodeRuntime> =>
  process.platform === 'linux' ? nodeRuntimeFor(nativeArch(), places) : installedNode(places.root)

const isNativeLinux = (arch: Arch): boolean => process.platform === 'linux' && arch === nativeArch()

/**
 * Returns a stripped, cached Node binary for Linux on an architecture. It comes from the installed package,
 * or is downloaded and verified against the lock file. It finds libatomic beside itself or in a release's
 * library folder without any variable, because a Drover agent starts the Node of its update directly.
 */
export const nodeRuntimeFor = async (arch: Arch, places: BuildPaths): Promise<HostRuntime> => {
  const { version, integrity } = nodeFromLockfile(
    readFileSync(join(places.root, 'pnpm-lock.yaml'), 'utf8'),
    arch,
  )
  const strip = findStripCommand(arch)
  const name = `node-${version}-${arch}-libatomic-${LIBATOMIC_VERSION}${strip === undefined ? '-whole' : ''}`
  const folder = join(places.cache, name)
  const runtime = {
    node: join(folder, 'node'),
    license: join(folder, 'LICENSE'),
    libatomic: join(folder, LIBATOMIC),
  }
  if (existsSync(runtime.node)) return runtime
  const libatomic = await downloadLibatomic(arch)
  mkdirSync(places.cache, { recursive: true })
  const work = mkdtempSync(join(places.cache, 'work-'))
  const source = isNativeLinux(arch)
    ? installedNode(places.root)
    : downloadNode({ arch, version, integrity, work })
  copyFileSync(source.node, join(work, 'node'))
  copyFileSync(source.license, join(work, 'LICENSE'))
  if (strip !== undefined) execFileSync(strip, [join(work, 'node')])
  const node = readFileSync(join(work, 'node'))
  const machine = elfMachine(node)
  if (machine !== ARCHES[arch].elf)
    throw new Error(
      `node-linux-${ARCHES[arch].node} holds an ELF file for machine ${String(machine)}, not ${String(ARCHES[arch].elf)}`,
    )
  setRunPath(node, `$ORIGIN:$ORIGIN/${libraryFolderOf(arch)}`)
  writeFileSync(join(work, 'node'), node)
  writeFileSync(join(work, LIBATOMIC), libatomic)
  rmSync(join(work, 'package'), { recursive: true, force: true })
  publish(work, folder)
  return runtime
}

/** Moves a finished folder into the cache. If another process was faster, its folder stays: it may be in use. */
const publish = (work: string, folder: string): void => {
  const isComplete = (): boolean => existsSync(join(folder, 'node'))
  if (existsSync(folder) && !isComplete()) rmSync(folder, { recursive: true, force: true })
  try {
    renameSync(work, folder)
  } catch (error) {
    rmSync(work, { recursive: true })
    if (!isComplete()) throw error
  }
}

/** Reads the version and integrity hash of a Node package from the lock file. Throws if it isn't listed. */
export const nodeFromLockfile = (
  lock: string,
  arch: Arch,
): { readonly version: string; readonly integrity: string } => {
  const found = new RegExp(
    `node-linux-${ARCHES[arch].node}@([0-9.]+):\\s+resolution: \\{integrity: (sha512-[A-Za-z0-9+/=]+)`,
  ).exec(lock)
  const [, version, integrity] = found ?? []
  if (version === undefined || integrity === undefined)
    throw new Error(`pnpm-lock.yaml names no node-linux-${ARCHES[arch].node}`)
  return { version, integrity }
}

interface DownloadOptions {
  readonly arch: Arch
  readonly version: string
  readonly integrity: string
  readonly work: string
}

// pnpm installs Node only for this machine, so any other is downloaded with `npm pack` and
// verified against the lock file.
const downloadNode = ({ arch, version, integrity, work }: DownloadOptions): NodeRuntime => {
  const name = `node-linux-${ARCHES[arch].node}`
  // npm runs on the repository's Node here, which by default doesn't trust CAs added to the system.
  const env = { NODE_USE_SYSTEM_CA: '1', ...process.env }
  const { status } = spawnSync(
    'npm',
    ['pack', `${name}@${version}`, '--prefer-offline', '--loglevel=error', '--pack-destination', work],
    { cwd: work, env, stdio: ['ignore', 'ignore', 'inherit'] },
  )
  if (status !== 0) {
    rmSync(work, { recursive: true })
    throw new InstallError(
      `npm couldn't download ${name}@${version}, the Node for ${arch} hosts. Check that this works, then try again: npm view ${name}@${version} version`,
    )
  }
  const archive = join(work, `${name}-${version}.tgz`)
  const sum = `sha512-${createHash('sha512').update(readFileSync(archive)).digest('base64')}`
  if (sum !== integrity)
    throw new Error(`${name}@${version}: the package is not the one in pnpm-lock.yaml (${sum})`)
  execFileSync('tar', ['-xzf', archive, '-C', work, 'package/bin/node', 'package/LICENSE'])
  rmSync(archive)
  return runtimeIn(join(work, 'package'))
}

// Finds a `strip` program for the architecture, because the native one handles only its own, and a Mac's
// no ELF file. Without one, the Node binary stays 18 MB larger.
const findStripCommand = (arch: Arch): string | undefined => {
  const names = isNativeLinux(arch) ? ['strip', `${ARCHES[arch].gnu}-strip`] : [`${ARCHES[arch].gnu}-strip`]
  return names.find((name) =>
    (process.env['PATH'] ?? '').split(':').some((folder) => existsSync(join(folder, name))),
  )
}
