import { shellQuote } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { CliError, nullOnCliError } from '../cli-error.ts'
import type { Profile } from '../client/profile.ts'
import { addressOf } from '../client/urls.ts'
import { confirm } from '../up/apply-plan.ts'
import type { SshHost } from '../up/check-hosts.ts'
import { openCoordinatorPort } from '../up/coordinator-port.ts'
import { readHostNetworks } from '../up/host-network.ts'
import { findRelease } from '../up/install-coordinator.ts'
import { COORDINATOR_PORT, type HostOptions } from '../up/options.ts'
import type { Session } from '../up/session.ts'
import { chooseRestoreHost, type RestoreHost } from './choose-restore-host.ts'
import { type FetchedBackup, fetchBackup } from './fetch-backup.ts'
import { findNewestBackup, listPinnedKeys, type PinnedKeys } from './find-backup.ts'
import { suggestLeavingOut } from './leave-out-hosts.ts'
import { queryHost } from './read-from-host.ts'
import { readRecoveryKey, type RecoveryKey } from './recovery-key.ts'
import { installForRestore, restoreOnHost } from './restore-on-host.ts'

export type RestoreOptions = Pick<HostOptions, 'identity' | 'sshConfig' | 'yes'> & {
  readonly recoveryKeyFile?: string
  readonly advertise: readonly string[]
  readonly without?: readonly string[]
  /** The names of hosts that are known to be lost. Their saved logins aren't tried. */
  readonly lost?: readonly string[]
}

type Search = {
  readonly hosts: readonly SshHost[]
  readonly profile: Profile | null
  /** Whether the user named exactly one host. A host that is merely the only reachable one doesn't count. */
  readonly isHostChosen: boolean
}

/** Prints the coordinator's URL if it answers this host. */
const probeScript = (profile: Profile | null): string => String.raw`
url=$(sed -n 's/.*"url":"\([^"]*\)".*/\1/p' /var/lib/drover/coordinator.json 2>/dev/null)
pin=${shellQuote(profile?.pin ?? '')}
if [ -n "$url" ] && curl -fsgk -m 5 -o /dev/null ${'$'}{pin:+--pinnedpubkey "$pin"} "$url/api/v1/health"; then echo "answers $url"; fi`

const refuseIfAnsweringHosts = async (session: Session, { hosts, profile }: Search): Promise<void> => {
  session.progress.stage('Checking that no host reaches the coordinator')
  const answers = await Promise.all(
    hosts.map(async (host) => {
      const url = /^answers (.*)$/m.exec(await queryHost(session, host, probeScript(profile)))?.[1]
      return url === undefined ? [] : [{ host, url }]
    }),
  )
  const [first] = answers.flat()
  if (first === undefined) return
  const error = new CliError(
    3,
    `the coordinator isn't lost: ${first.host.label} reaches it at ${first.url}`,
    {
      remedy: `Nothing was changed. Check this machine's network to it. If it has moved there: drover recovery connect ${shellQuote(first.url)}`,
    },
  )
  suggestLeavingOut(session, [first.host])(error)
}

const pinnedKeysOf = ({ profile, isHostChosen }: Search, key: RecoveryKey): PinnedKeys | null => {
  if (profile !== null || key.coordinatorKeys.length > 0)
    return { key: profile?.key ?? '', fromRecoveryKey: key.coordinatorKeys }
  if (isHostChosen) return null
  throw new CliError(
    2,
    `the backups' signatures can't be checked: this machine has no profile, and the recovery key has no line "# coordinator: drvk1_…"`,
    {
      remedy:
        'Nothing was changed. Use the complete recovery key, or name only one host, which you trust: drover coordinator restore root@HOST',
    },
  )
}

const chooseHost = async (session: Session, backup: FetchedBackup): Promise<RestoreHost> => {
  const ownRelease = await Promise.try(findRelease).catch(nullOnCliError)
  return chooseRestoreHost(backup, ownRelease, session.commandLine)
}

type RestorePlan = RestoreHost & {
  readonly backup: FetchedBackup
  readonly isNewest: boolean
  readonly pinned: PinnedKeys | null
  readonly profile: Profile | null
}

const describePlan = ({ progress }: Session, { host, release, backup, isNewest }: RestorePlan): void => {
  const { createdAt, drover } = backup.manifest
  const age = formatDuration(Math.max(0, progress.io.now() - createdAt))
  progress.print(
    `${isNewest ? 'The newest backup is' : "The newest backup can't be used. An older one is"} on ${host.label}. It was taken ${age} ago.`,
  )
  if (release !== null)
    progress.print(
      `That host lacks a complete release of Drover ${drover}, so it gets this command's, ${release.version}.`,
    )
  if (host.facts.coordinatorConfig !== null)
    progress.print("That host has a coordinator's data, which will be set aside and kept.")
  progress.print("It gets the coordinator's keys and database. The recovery key stays on this machine.")
}

const confirmAndRestore = async (
  session: Session,
  { host, release, backup, pinned, profile }: RestorePlan,
  { yes, advertise }: RestoreOptions,
): Promise<void> => {
  if (yes !== true)
    await confirm(session, `Restore the coordinator on ${host.label}?`, 'Nothing was changed.')
  if (release !== null) await installForRestore(session, host, release)
  const url = advertise[0] ?? profile?.url
  const firewalls = (await readHostNetworks(session, [host])).get(host)?.firewalls ?? []
  await openCoordinatorPort(session, host, {
    port: url === undefined ? COORDINATOR_PORT : addressOf(url).port,
    firewalls,
  })
  const coordinatorKeys = [...listPinnedKeys(pinned), backup.signer]
  await restoreOnHost(session, host, { backup: backup.oneTime, coordinatorKeys, advertise })
}

/** Restores the newest usable backup. No secret goes to a host before the user has confirmed that host. */
export const restoreNewest = async (
  session: Session,
  search: Search,
  options: RestoreOptions,
): Promise<{ readonly host: SshHost; readonly backup: string }> => {
  await refuseIfAnsweringHosts(session, search)
  const key = await readRecoveryKey(session, options.recoveryKeyFile).catch(async (error: unknown) => {
    // A script that passes neither a key nor --yes hasn't approved the restore. `confirm` then throws with
    // the exit code for a missing approval.
    const isUnattended = !session.progress.io.isTerminal && options.recoveryKeyFile === undefined
    if (isUnattended && options.yes !== true)
      await confirm(session, 'Restore the coordinator?', 'Nothing was changed.')
    throw error
  })
  const pinned = pinnedKeysOf(search, key)
  const newest = await findNewestBackup(session, search.hosts, pinned)
  const backup = await fetchBackup(session, newest, key)
  const holders = backup.holders.map((holder) => holder.host)
  const { host, release } = await chooseHost(session, backup).catch(suggestLeavingOut(session, holders))
  const isNewest = backup.manifest.id === newest.manifest.id
  const plan = { host, release, backup, isNewest, pinned, profile: search.profile }
  describePlan(session, plan)
  await confirmAndRestore(session, plan, options).catch(suggestLeavingOut(session, [host]))
  return { host, backup: backup.manifest.id }
}
