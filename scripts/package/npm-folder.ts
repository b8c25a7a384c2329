import { join } from 'node:path'
import { bundleAll } from '../bundle/bundle.ts'
import type { AGENT_COMPRESSION_PRESETS } from './agent-archive.ts'
import { buildAgentArchives } from './make-agents.ts'
import { writeReleaseFolder } from './release-folder.ts'
import type { Arch } from './arches.ts'
import type { BuildPaths } from './runtime.ts'

/** The inputs and target architectures of `dist/npm`. */
export interface NpmFolderOptions {
  readonly places: BuildPaths
  /** The output folder for the programs. npm packs its `npm` subfolder. */
  readonly out: string
  readonly version: string
  readonly arches: readonly Arch[]
  readonly packing: keyof typeof AGENT_COMPRESSION_PRESETS
  readonly say: (line: string) => void
}

/**
 * Writes the files that npm packs along with `deploy/npm`: the coordinator, the CLI, and SQLite and the agent
 * for every architecture. Node is included only inside the agent archives, from which the commands unpack
 * it.
 */
export const makeNpmFolder = async (options: NpmFolderOptions): Promise<void> => {
  const { places, out, version, arches, packing } = options
  const programs = await bundleAll(out, version)
  const agents = await buildAgentArchives({ ...options, programs }, [packing])
  await writeReleaseFolder(join(out, 'npm'), {
    places,
    arches,
    version,
    runtime: null,
    programs,
    agents,
  })
}
