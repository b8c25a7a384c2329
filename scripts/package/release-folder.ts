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
import { buildCompressedTar, type PackedEntry } from './archive.ts'
import { writePageFiles } from './page-files.ts'
import type { CompressionMethod } from './compress.ts'
import type { AgentBundle } from './agent-archive.ts'
import { ARCHES, nodeFromLockfile, type Arch, type NodeRuntime } from './runtime.ts'

/** The contents of a coordinator's release folder. */
export interface ReleaseInputs {
  readonly root: string
  /** The target architectures. A SQLite binding is included for each. */
  readonly arches: readonly Arch[]
  readonly version: string
  /** The bundled Node runtime, or null for the npm package, which provides Node separately. */
  readonly runtime: NodeRuntime | null
  /** The bundled coordinator.mjs. */
  readonly coordinator: string
  /** The bundled drover.cjs. */
  readonly cli: string
  readonly agents: readonly { readonly bundle: AgentBundle; readonly bytes: Uint8Array }[]
}

const EXECUTABLES = new Set(['node', 'drover', 'install-coordinator.sh'])

/** Writes the folder that the coordinator and CLI run and are installed from, replacing any existing contents. */
export const writeReleaseFolder = async (folder: string, parts: ReleaseInputs): Promise<void> => {
  const { root, arches, version, runtime, agents } = parts
  rmSync(folder, { recursive: true, force: true })
  const sqlite = arches.map((arch) => `linux-${ARCHES[arch].node}.node`)
  const files: Readonly<Record<string, string>> = {
    ...(runtime === null ? {} : { node: runtime.node, 'LICENSE.node': runtime.license }),
    LICENSE: join(root, 'LICENSE'),
    'coordinator.mjs': parts.coordinator,
    'drover.cjs': parts.cli,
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
      globSync('deploy/examples/*.yaml', { cwd: root }).map((file) => [
        `examples/${basename(file)}`,
        join(root, file),
      ]),
    ),
  }
  for (const [name, from] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    copyFileSync(from, join(folder, name))
    chmodSync(join(folder, name), EXECUTABLES.has(name) ? 0o755 : 0o644)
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
  writeFileSync(join(folder, 'VERSION'), `${version}\n`)
  const node = nodeFromLockfile(readFileSync(join(root, 'pnpm-lock.yaml'), 'utf8'), 'amd64')
  writeFileSync(join(folder, 'NODE_VERSION'), `${node.version}\n`)
}

/**
 * Packs the release folder as a .tar.gz with one top-level folder. `level` is the gzip level for files that
 * aren't already compressed.
 */
export const packRelease = async (
  folder: string,
  { top, level, cache }: { readonly top: string; readonly level: 1 | 9; readonly cache: string },
): Promise<Uint8Array> => {
  const best: CompressionMethod = level === 9 ? 'gzip-9' : 'gzip-1'
  const paths = globSync('**/*', { cwd: folder }).sort()
  const entries = paths.map((path): PackedEntry => {
    const isFolder = statSync(join(folder, path)).isDirectory()
    const mode = isFolder || EXECUTABLES.has(path) ? 0o755 : 0o644
    const content = isFolder ? new Uint8Array() : readFileSync(join(folder, path))
    return {
      path: `${top}/${path}${isFolder ? '/' : ''}`,
      mode,
      content,
      packing: path.startsWith('assets/drover-agent-') ? 'gzip-0' : best,
    }
  })
  return buildCompressedTar(
    [{ path: `${top}/`, mode: 0o755, content: new Uint8Array(), packing: best }, ...entries],
    cache,
  )
}
