import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/** The directory of fixtures written by released versions. */
export const RELEASED_FIXTURES_DIR = join(import.meta.dirname, '../../fixtures/released')

/** The commits that were released. */
export const RELEASED_VERSIONS = readdirSync(RELEASED_FIXTURES_DIR).filter((name) =>
  statSync(join(RELEASED_FIXTURES_DIR, name)).isDirectory(),
)

/** Unpacks a release's fixture archive into a new temporary directory, preserving modification times. */
export const unpackReleaseFixture = (version: string, archive: string): string => {
  const root = mkdtempSync(join(tmpdir(), 'drover-released-'))
  execFileSync('tar', ['xzpf', join(RELEASED_FIXTURES_DIR, version, archive), '-C', root, '--no-same-owner'])
  return root
}
