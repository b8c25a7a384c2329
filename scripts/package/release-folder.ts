import {
  chmodSync,
  copyFileSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { TarEntry } from '@drover/protocol/node'
import type { BundledPrograms } from '../bundle/bundle.ts'
import { buildCompressedTar, type PackedEntry } from './archive.ts'
import { writePageFiles } from './page-files.ts'
import { releaseComponents } from './components.ts'
import { LIBATOMIC } from './libatomic.ts'
import { formatNotices, NOTICES_FILE } from './notices.ts'
import type { AgentBundle } from './agent-archive.ts'
import { ARCHES, type Arch } from './arches.ts'
import {
  type BuildPaths,
  installedNode,
  libraryFolderOf,
  nodeFromLockfile,
  nodeRuntimeFor,
  type NodeRuntime,
} from './runtime.ts'

/** The contents of a coordinator's release folder. */
export interface ReleaseInputs {
  readonly places: BuildPaths
  /** The target architectures. A SQLite binding and libatomic are included for each. */
  readonly arches: readonly Arch[]
  readonly version: string
  /** The bundled Node runtime, or null for the npm package, which provides Node separately. */
  readonly runtime: NodeRuntime | null
  readonly programs: BundledPrograms
  readonly agents: readonly { readonly bundle: AgentBundle; readonly bytes: Uint8Array }[]
}

const EXECUTABLES = new Set(['node', 'drover', 'install-coordinator.sh'])
const modeOf = (path: string): number => (EXECUTABLES.has(path) ? 0o755 : 0o644)

/** Writes the folder that the coordinator and CLI run and are installed from, replacing any existing contents. */
export const writeReleaseFolder = async (folder: string, parts: ReleaseInputs): Promise<void> => {
  const { places, arches, version, runtime, programs, agents } = parts
  const { root } = places
  const notices = formatNotices(await releaseComponents(root, programs))
  rmSync(folder, { recursive: true, force: true })
  const sqlite = arches.map((arch) => `linux-${ARCHES[arch].node}.node`)
  const files: Record<string, string> = {
    ...(runtime === null ? {} : { node: runtime.node }),
    'LICENSE.node': (runtime ?? installedNode(root)).license,
    LICENSE: join(root, 'LICENSE'),
    'coordinator.mjs': programs.coordinator,
    'drover.cjs': programs.cli,
    drover: join(root, 'deploy/launcher.sh'),
    ...Object.fromEntries(
      sqlite.map((name) => [
        `sqlite-${name}`,
        join(root, 'packages/coordinator/node_modules/better-sqlite3/prebuilds', name),
      ]),
    ),
    'assets/install.sh': join(root, 'deploy/install.sh'),
    'grafana/drover.json': join(root, 'deploy/grafana/drover.json'),
    'prometheus/rules.yaml': join(root, 'deploy/prometheus/rules.yaml'),
    'install-coordinator.sh': join(root, 'deploy/install-coordinator.sh'),
    'drover-coordinator.service': join(root, 'deploy/systemd/drover-coordinator.service'),
    ...Object.fromEntries(
      globSync('{ansible,ci,cloud-init,opentofu}/*.{sh,tf,yaml}', { cwd: join(root, 'deploy') }).map(
        (file) => [`examples/${file}`, join(root, 'deploy', file)],
      ),
    ),
    ...Object.fromEntries(
      globSync('deploy/examples/*.{yaml,json}', { cwd: root }).map((file) => [
        `examples/${basename(file)}`,
        join(root, file),
      ]),
    ),
  }
  for (const arch of arches)
    files[`${libraryFolderOf(arch)}/${LIBATOMIC}`] = (await nodeRuntimeFor(arch, places)).libatomic
  for (const [name, from] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    copyFileSync(from, join(folder, name))
    chmodSync(join(folder, name), modeOf(name))
  }
  for (const { bundle, bytes } of agents) writeFileSync(join(folder, 'assets', bundle.file), bytes)
  writeFileSync(
    join(folder, 'assets/agent-bundles.json'),
    `${JSON.stringify(
      agents.map((each) => each.bundle),
      null,
      2,
    )}\n`,
  )
  await writePageFiles(join(folder, 'assets'))
  writeFileSync(join(folder, NOTICES_FILE), notices)
  writeFileSync(join(folder, 'VERSION'), `${version}\n`)
  const node = nodeFromLockfile(readFileSync(join(root, 'pnpm-lock.yaml'), 'utf8'), 'amd64')
  writeFileSync(join(folder, 'NODE_VERSION'), `${node.version}\n`)
}

/** Reads a release folder as sorted tar entries under the folder `top`. */
export const readReleaseEntries = (folder: string, top: string): readonly TarEntry[] => [
  { path: `${top}/`, mode: 0o755, content: new Uint8Array() },
  ...globSync('**/*', { cwd: folder })
    .toSorted()
    .map((path) =>
      statSync(join(folder, path)).isDirectory()
        ? { path: `${top}/${path}/`, mode: 0o755, content: new Uint8Array() }
        : { path: `${top}/${path}`, mode: modeOf(path), content: readFileSync(join(folder, path)) },
    ),
]

/** Gives an entry a gzip level, unless it is an agent archive, which is already compressed. */
export const packReleaseEntry = (entry: TarEntry, level: 1 | 9): PackedEntry => ({
  ...entry,
  packing: entry.path.includes('/assets/drover-agent-') ? 'gzip-0' : `gzip-${level}`,
})

export interface PackOptions {
  /** The name of the archive's only top-level folder. */
  readonly top: string
  readonly level: 1 | 9
  readonly cache: string
  /** Files to leave out. */
  readonly without?: readonly string[]
}

/** Packs the release folder as a .tar.gz. */
export const packRelease = (
  folder: string,
  { top, level, cache, without = [] }: PackOptions,
): Promise<Uint8Array> =>
  buildCompressedTar(
    readReleaseEntries(folder, top)
      .filter(({ path }) => !without.some((name) => path === `${top}/${name}`))
      .map((entry) => packReleaseEntry(entry, level)),
    cache,
  )
