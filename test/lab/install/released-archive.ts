import { copyFileSync, existsSync, globSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { runCommand, runOrThrow } from '../command.ts'

const root = join(import.meta.dirname, '../../..')

/**
 * Returns the path of the archive that a released commit builds for this machine, and caches it. Returns null
 * if the clone doesn't have that commit.
 */
export const buildReleasedArchive = async (commit: string): Promise<string | null> => {
  const cached = join(root, `node_modules/.cache/drover-released/${commit}.tar.gz`)
  if (existsSync(cached)) return cached
  if ((await runCommand(['git', '-C', root, 'cat-file', '-e', `${commit}^{commit}`])).code !== 0) return null
  const work = mkdtempSync(join(tmpdir(), 'drover-released-'))
  try {
    await runOrThrow(['sh', '-euc', 'git archive "$0" | tar -xC "$1"', commit, work], { cwd: root })
    await runOrThrow([process.execPath, 'scripts/run.mjs', 'run', 'do:package', '--fast'], {
      cwd: work,
      timeoutMs: 540_000,
    })
    const [archive = ''] = globSync(`${work}/dist/drover-[0-9]*.tar.gz`)
    mkdirSync(dirname(cached), { recursive: true })
    copyFileSync(archive, `${cached}.new`)
    renameSync(`${cached}.new`, cached)
    return cached
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}
