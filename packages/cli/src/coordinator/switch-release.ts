import { shellQuote } from '@drover/protocol'
import { compareVersions } from '@drover/protocol/agent-update'
import { CliError, nullOnCliError } from '../cli-error.ts'
import { rootCommandLine, type SshHost } from '../up/check-hosts.ts'
import { type Release, sendRelease, unpackScript } from '../up/install-coordinator.ts'
import { awaitStart, type CoordinatorPlace } from '../up/login.ts'
import { HOST_LOCK, outputExcerpt, type Session, withOutputAtEnd } from '../up/session.ts'

export const INSTALL_DIR = '/opt/drover-coordinator'
export const DATA_DIR = '/var/lib/drover-coordinator'
export const BACKUPS = `${DATA_DIR}/backups`

export type Versions = { readonly from: string; readonly to: string }

/** The installer keeps two releases, each named VERSION-HASH. */
export type InstalledReleases = { readonly current: string; readonly other: string | undefined }

export const versionOf = (release: string): string => release.replace(/-[0-9a-f]{12}$/, '')

/** Prints the path of the backup from before the upgrade to a release. */
export const findBackupCommand = (release: string): string =>
  `ls ${BACKUPS}/before-${shellQuote(release)}-*.db | tail -n 1`

export const readReleases = async ({ root }: SshHost): Promise<InstalledReleases> => {
  const { stdout } = await root.run(
    `basename "$(readlink ${INSTALL_DIR}/current)"; ls ${INSTALL_DIR}/releases`,
  )
  const [current = '', ...all] = stdout.trim().split('\n')
  const others = all
    .filter((name) => name !== current)
    .toSorted((a, b) => compareVersions(versionOf(a), versionOf(b)))
  return { current, other: others.at(-1) }
}

const doesStart = async (place: CoordinatorPlace): Promise<boolean> =>
  (await awaitStart(place).catch(nullOnCliError)) !== null

/**
 * Returns to an earlier release. The database stays, unless that release can't open it. Then the backup from
 * before the upgrade is restored, and this returns true.
 */
export const rollBack = async (
  { progress, ifInterrupted }: Session,
  place: CoordinatorPlace,
  { from, to }: Versions,
): Promise<boolean> => {
  const { host } = place
  const run = (command: string) => host.root.run(`${HOST_LOCK}\n${withOutputAtEnd(command)}`)
  const restore = `drover-coordinator restore --yes "$(${findBackupCommand(from)})"`
  ifInterrupted(`If the coordinator then doesn't start, run this on ${host.label}: ${restore}`)
  progress.stage(`Rolling the coordinator back to ${versionOf(to)}`)
  let result = await run(`sh ${shellQuote(`${INSTALL_DIR}/releases/${to}/install-coordinator.sh`)}`)
  if ((await readReleases(host)).current === to) {
    if (await doesStart(place)) return false
    progress.stage('Restoring the database from before the upgrade')
    result = await run(`systemctl stop drover-coordinator && ${restore}`)
    if (result.code === 0 && (await doesStart(place))) return true
  }
  throw new CliError(1, `${host.label}: the coordinator couldn't be rolled back:${outputExcerpt(result)}`, {
    remedy: `The database backups are in ${BACKUPS}. To see the log: ${rootCommandLine(host, 'journalctl -u drover-coordinator')}`,
  })
}

/** Runs the release's installer, which backs up the database first. Rolls back if the release doesn't start. */
export const installRelease = async (
  session: Session,
  place: CoordinatorPlace,
  release: Release,
): Promise<void> => {
  const { host } = place
  const { current: before } = await readReleases(host)
  session.ifInterrupted(
    `${host.label} finishes the upgrade if the upload was complete, and otherwise discards it.`,
  )
  const result = await sendRelease(session, host, {
    release,
    stage: `Upgrading the coordinator on ${host.label}`,
    script: `${HOST_LOCK}\n${unpackScript(host)}\n${withOutputAtEnd('sh "$work/install-coordinator.sh"')}`,
  })
  const backup = /^Database backed up to .*/m.exec(result.stdout)?.[0]
  if (backup !== undefined) session.progress.print(`  ${backup}`)
  if (result.code === 0 && (await doesStart(place))) return
  const { current } = await readReleases(host)
  if (current !== before) await rollBack(session, place, { from: current, to: before })
  throw new CliError(1, `${host.label}: the upgrade to ${release.version} failed:${outputExcerpt(result)}`, {
    remedy: `The coordinator ${current === before ? 'still has' : 'was rolled back to'} ${versionOf(before)}, and no Drover agent was changed. When the cause is fixed, run: ${session.commandLine}`,
  })
}
