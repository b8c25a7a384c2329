import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { glob, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { type ReleaseFile, renderReleaseChecksums, textDigest } from '@drover/protocol'
import type { Assets } from '../../system/assets.ts'

const REQUIRED_FILES = ['VERSION', 'coordinator.mjs', 'install-coordinator.sh']

/**
 * The files are listed explicitly, because the install folder may contain other files, and even the data
 * directory. `node` is left out, because a host takes the binary for its architecture from an agent archive.
 */
const RELEASE_FILES = [
  ...REQUIRED_FILES,
  'LICENSE',
  'LICENSE.node',
  'NODE_VERSION',
  'THIRD-PARTY-NOTICES.txt',
  'drover',
  'drover.cjs',
  'drover-coordinator.service',
  'sqlite-linux-*.node',
  'lib/*/libatomic.so.1',
  'assets/install.sh',
  'assets/agent-bundles.json',
  'assets/page/*',
  'examples/*.yaml',
  'examples/*.json',
  'grafana/drover.json',
  'prometheus/rules.yaml',
]

export type OwnRelease = {
  readonly id: string
  readonly folder: string
  readonly files: readonly ReleaseFile[]
}

/** Lists the release that this coordinator runs from. Returns null if it runs from its sources. */
export const readOwnRelease = async ({ bundles }: Pick<Assets, 'bundles'>): Promise<OwnRelease | null> => {
  if (bundles[0] === undefined) return null
  const folder = dirname(dirname(bundles[0].path))
  if (!REQUIRED_FILES.every((name) => existsSync(join(folder, name)))) return null
  // The agent archives are the only large files, and their hashes are known.
  const files = bundles
    .filter(({ path }) => existsSync(path))
    .map(({ file, size, sha256 }) => ({ name: `assets/${file}`, bytes: size, sha256 }))
  for await (const name of glob(RELEASE_FILES, { cwd: folder })) {
    if (!(await stat(join(folder, name))).isFile()) continue
    const content = await readFile(join(folder, name))
    files.push({ name, bytes: content.length, sha256: createHash('sha256').update(content).digest('hex') })
  }
  files.sort((a, b) => (a.name < b.name ? -1 : 1))
  return { id: textDigest(renderReleaseChecksums(files)), folder, files }
}
