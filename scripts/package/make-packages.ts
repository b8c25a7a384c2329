import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BundledPrograms } from '../bundle/bundle.ts'
import type { AgentBundle } from './agent-archive.ts'
import { MAX_AGENT_ARCHIVE_BYTES, buildAgentArchives, formatArchiveSize } from './make-agents.ts'
import { verifyAgentArchive } from './verify-archive.ts'
import { writeReleaseFolder, packRelease } from './release-folder.ts'
import type { Arch } from './arches.ts'
import { nodeRuntimeFor, type BuildPaths } from './runtime.ts'

export interface PackageOptions {
  readonly places: BuildPaths
  /** The output folder. */
  readonly out: string
  readonly version: string
  readonly arches: readonly Arch[]
  /** If true, uses only fast gzip, for tests and the demo. Otherwise uses the best gzip and xz compression. */
  readonly fast: boolean
  readonly programs: BundledPrograms
  readonly say: (line: string) => void
}

/** The paths of the built packages. `over` lists the agent archives that exceed their size limit. */
export interface Packages {
  readonly agents: readonly AgentBundle[]
  /** The archive with the coordinator and CLI, by architecture. */
  readonly archives: ReadonlyMap<Arch, string>
  /** The unpacked release folder, by architecture. */
  readonly folders: ReadonlyMap<Arch, string>
  readonly over: readonly string[]
}

/**
 * Builds the agent archives for all architectures, and then one coordinator and CLI package per architecture
 * that contains all of them.
 */
export const makePackages = async (options: PackageOptions): Promise<Packages> => {
  mkdirSync(options.out, { recursive: true })
  const agents = await buildAgentArchives(options, options.fast ? ['fast'] : ['xz', 'gz'])
  for (const { bundle, bytes } of agents) {
    const file = join(options.out, bundle.file)
    writeFileSync(file, bytes)
    options.say(`      ${verifyAgentArchive(file, bundle.arch)}`)
  }
  writeFileSync(
    join(options.out, 'agent-bundles.json'),
    `${JSON.stringify(
      agents.map((each) => each.bundle),
      null,
      2,
    )}\n`,
  )
  const archives = new Map<Arch, string>()
  const folders = new Map<Arch, string>()
  for (const arch of options.arches) {
    const { out, version, fast, places, programs } = options
    const folder = join(out, `release-linux-${arch}`)
    await writeReleaseFolder(folder, {
      places,
      // A host of the other architecture can recover the coordinator from its copy of this release.
      arches: options.arches,
      version,
      runtime: await nodeRuntimeFor(arch, places),
      programs,
      agents,
    })
    const top = `drover-${version}-linux-${arch}`
    const bytes = await packRelease(folder, { top, level: fast ? 1 : 9, cache: places.cache })
    const file = join(out, `${top}.tar.gz`)
    writeFileSync(file, bytes)
    options.say(`  ok  ${top}.tar.gz  ${formatArchiveSize(bytes.byteLength)}`)
    archives.set(arch, file)
    folders.set(arch, folder)
  }
  const over = options.fast
    ? []
    : agents
        .filter(({ bundle }) => bundle.size > MAX_AGENT_ARCHIVE_BYTES[bundle.compression])
        .map(({ bundle }) => bundle.file)
  return { agents: agents.map((each) => each.bundle), archives, folders, over }
}
