import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundleAll } from '../bundle/bundle.ts'
import type { AGENT_PACKINGS } from './agent-archive.ts'
import { makeAgents } from './make-agents.ts'
import { layRelease } from './release-folder.ts'
import { lockedNode, type Arch, type Places } from './runtime.ts'

/** What `dist/npm` is made of, and for which machines. */
export interface NpmFolderOptions {
  readonly places: Places
  /** Folder for the programs; what npm packs is `npm` in it. */
  readonly out: string
  readonly version: string
  readonly arches: readonly Arch[]
  readonly packing: keyof typeof AGENT_PACKINGS
  readonly say: (line: string) => void
}

/**
 * Lays out what npm packs beside `deploy/npm`: coordinator and CLI as a release has them, SQLite and the
 * agents for every architecture. There is no Node but in the agents' archives: the commands unpack it from
 * there.
 */
export const makeNpmFolder = async (options: NpmFolderOptions): Promise<void> => {
  const { places, out, version, arches, packing } = options
  const programs = await bundleAll(out, version)
  const agents = await makeAgents({ ...options, programs }, [packing])
  await layRelease(join(out, 'npm'), {
    root: places.root,
    arches,
    version,
    runtime: null,
    coordinator: programs.coordinator,
    cli: programs.cli,
    agents,
  })
  const node = lockedNode(readFileSync(join(places.root, 'pnpm-lock.yaml'), 'utf8'), 'amd64')
  writeFileSync(join(out, 'npm/NODE_VERSION'), `${node.version}\n`)
}
