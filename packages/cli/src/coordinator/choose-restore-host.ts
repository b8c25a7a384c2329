import { formatNameList } from '@drover/protocol'
import { compareVersions } from '@drover/protocol/agent-update'
import { CliError } from '../cli-error.ts'
import type { SshHost } from '../up/check-hosts.ts'
import { type Release, releaseProblems } from '../up/install-coordinator.ts'
import type { BackupHolder, FoundBackup } from './find-backup.ts'

/** Where the coordinator is restored. `release` must be sent there first, and is null if the host has its own. */
export type RestoreHost = { readonly host: SshHost; readonly release: Release | null }

/** A package is only upgraded by its package manager, and an upgrade would start a coordinator that has data. */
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
 * Chooses among the hosts that have the backup. A host gets the release after its first backups, so a power
 * cut can leave it with none or with an older one. `release` is this command's own, which then takes its
 * place.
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
