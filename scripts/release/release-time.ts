import { git } from './git.ts'
import { ReleaseError } from './release-error.ts'

/**
 * Returns the time, in seconds since the epoch, that the release's files carry instead of the clock's:
 * `SOURCE_DATE_EPOCH`, or else the time of the last commit.
 */
export const readReleaseTime = (root: string, sourceDateEpoch: string | undefined): number => {
  if (sourceDateEpoch !== undefined && sourceDateEpoch !== '') {
    if (/^\d{1,10}$/.test(sourceDateEpoch)) return Number(sourceDateEpoch)
    throw new ReleaseError(
      `SOURCE_DATE_EPOCH must be seconds since 1970, such as 1767225600, and is ${JSON.stringify(sourceDateEpoch)}`,
    )
  }
  const { status, stdout } = git(root, ['log', '-1', '--no-show-signature', '--format=%ct'])
  if (status === 0) return Number(stdout)
  throw new ReleaseError(
    "git can't read the last commit here, so the release has no date. Set one:\n  export SOURCE_DATE_EPOCH=$(date +%s)",
  )
}
