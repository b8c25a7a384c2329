import { formatNameList } from '@drover/protocol'
import { compareVersions } from '@drover/protocol/agent-update'
import { CliError } from '../cli-error.ts'
import type { SshHost } from '../up/check-hosts.ts'
import { type Release, releaseProblems } from '../up/install-coordinator.ts'
import type { BackupHolder, FoundBackup } from './find-backup.ts'

/**
 * The host on which the coordinator is restored. `release` must be sent to the host first, and is null if the
 * host's own release is used.
 */
export type RestoreHost = { readonly host: SshHost; readonly release: Release | null }

/**
 * True if the CLI may install its own release on the host. A deb or rpm package is upgraded only by its
 * package manager. A coordinator that has data isn't upgraded either, because the upgrade would start it.
 */
const mayGetRelease = ({ host, version, isPackaged }: BackupHolder): boolean =>
  version === null || (!isPackaged && host.facts.coordinatorConfig === null)

const missingReleaseError = (
  { manifest, holders }: FoundBackup,
  release: Release | null,
  commandLine: string,
): CliError => {
  const labels = formatNameList(holders.map(({ host }) => host.label))
  const missing = `the newest backup is on ${labels}, but the coordinator's release there is missing or incomplete`
  if (release === null || compareVersions(release.version, manifest.drover) < 0) {
    const own = release === null ? 'has no release to send' : `has only ${release.version}`
    return new CliError(
      1,
      `${missing}. The backup needs ${manifest.drover}, and this drover command ${own}`,
      {
        remedy: `Nothing was changed. Install the drover command of Drover ${manifest.drover} or newer, such as with npm run install:cli in a clone, then run: ${commandLine}`,
      },
    )
  }
  const problems = holders.flatMap(({ host }) => releaseProblems(release, host, []))
  const list = problems.map(({ message }) => `\n  ${message}`).join('')
  return new CliError(1, `${missing}, and can't be installed:${list}`, {
    remedy: `Nothing was changed. When that is fixed on one host, run: ${commandLine}\nTo restore on another machine, install Drover there, copy /var/lib/drover/backups to it, and run: sudo drover-coordinator restore --from FOLDER`,
  })
}

/**
 * Chooses the host to restore on, among the hosts that have the backup. A host receives the coordinator's
 * release only after its first backups, so a power cut can leave the release missing or outdated. In that
 * case the host is sent `release`, the CLI's own release.
 */
export const chooseRestoreHost = (
  backup: FoundBackup,
  release: Release | null,
  commandLine: string,
): RestoreHost => {
  const isNewEnough = (version: string | null): boolean =>
    version !== null && compareVersions(version, backup.manifest.drover) >= 0
  const ready = backup.holders.find(({ version }) => isNewEnough(version))
  if (ready !== undefined) return { host: ready.host, release: null }
  const receiver =
    release !== null && isNewEnough(release.version)
      ? backup.holders.find(
          (one) => mayGetRelease(one) && releaseProblems(release, one.host, []).length === 0,
        )
      : undefined
  if (receiver !== undefined) return { host: receiver.host, release }
  // An older release refuses the backup only if the database's schema has changed since.
  const older = backup.holders.find(({ version }) => version !== null)
  if (older !== undefined) return { host: older.host, release: null }
  throw missingReleaseError(backup, release, commandLine)
}
