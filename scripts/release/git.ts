import { spawnSync } from 'node:child_process'

export const git = (root: string, args: readonly string[]) =>
  spawnSync('git', args, { cwd: root, encoding: 'utf8' })

/** Whether the sources differ from the last commit, so that nobody else could build the same release. */
export const hasUncommittedChanges = (root: string): boolean => {
  // Otherwise git locks the index, and a commit at that moment fails.
  const { status, stdout } = git(root, [
    '--no-optional-locks',
    'status',
    '--porcelain',
    '--untracked-files=normal',
  ])
  return status === 0 && stdout !== ''
}
