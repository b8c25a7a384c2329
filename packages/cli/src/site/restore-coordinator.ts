import type { BackupManifest } from '@drover/protocol/backups'
import { findCoordinatorKeys, type VerifyKey } from '@drover/protocol/node'
import { formatDuration } from '@drover/protocol/summary'
import { CliError, nullOnCliError } from '../cli-error.ts'
import type { Profile } from '../client/profile.ts'
import { fetchBackup } from '../coordinator/fetch-backup.ts'
import { findNewestBackup } from '../coordinator/find-backup.ts'
import { readRecoveryKey, type RecoveryKey } from '../coordinator/recovery-key.ts'
import { installForRestore, restoreOnHost } from '../coordinator/restore-on-host.ts'
import { logInAgain } from '../coordinator/restore.ts'
import type { Io } from '../io.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { confirm } from '../up/apply-plan.ts'
import type { SshHost } from '../up/check-hosts.ts'
import { chooseAddresses } from '../up/choose-addresses.ts'
import { openCoordinatorPort } from '../up/coordinator-port.ts'
import { readHostNetworks } from '../up/host-network.ts'
import { findRelease, releaseProblems } from '../up/install-coordinator.ts'
import { type Coordinator, currentProfile, placeOf } from '../up/login.ts'
import { portOf } from '../up/new-coordinator.ts'
import { type Session, throwProblems } from '../up/session.ts'
import {
  type BackupSource,
  connectSource,
  downloadScript,
  provideSource,
  requireSuccess,
} from './backup-source.ts'
import type { NewSite } from './options.ts'

const refuseIfSiteRuns = async (
  { progress, commandLine }: Session,
  profile: Profile | null,
): Promise<void> => {
  if (profile === null) return
  progress.stage(`Checking that the coordinator at ${profile.url} is down`)
  if ((await progress.io.client().call('health.read').catch(nullOnCliError)) === null) return
  throw new CliError(3, `the site isn't lost: its coordinator answers at ${profile.url}`, {
    remedy: `No host was changed. If that is another site's coordinator, add --context NAME. To try a restore beside it on one spare machine: ${commandLine} --rehearse`,
  })
}

const usedHostProblem = ({ label, facts }: SshHost): CliError | null =>
  facts.hostId === null && !facts.hasK3sUnit
    ? null
    : new CliError(3, `${label} has a Drover agent or k3s already`, {
        remedy:
          'Name only new machines. If some hosts have survived, run drover replace host NAME for each lost one.',
      })

/** A bucket may hold several installations. The key's own line names the right one, whatever the profile is. */
const coordinatorKeysOf = (key: RecoveryKey, profile: Profile | null): readonly VerifyKey[] => {
  const keys = key.coordinatorKeys.length > 0 ? key.coordinatorKeys : findCoordinatorKeys(profile?.key ?? '')
  if (keys.length > 0) return keys
  throw new CliError(
    2,
    `the backups' signatures can't be checked without the recovery key's line "# coordinator: drvk1_…"`,
    {
      remedy: 'No host was changed. Use the complete recovery key.',
    },
  )
}

const describeRestore = ({ createdAt }: BackupManifest, now: number, { options }: NewSite): string =>
  `The coordinator's newest backup was taken ${formatDuration(Math.max(0, now - createdAt))} ago. The recovery key stays on this machine.\n${
    options.rehearse === true
      ? "The copy gets all of the site's secrets. It only reads the backups, and sends no alerts."
      : 'The new site takes the backups over. If the old coordinator is alive after all, it stops when it sees that.'
  }`

const chooseAdvertise = async (session: Session, { hosts, options }: NewSite): Promise<readonly string[]> => {
  if (options.rehearse === true) return []
  const [host] = hosts
  const firewalls = (await readHostNetworks(session, [host])).get(host)?.firewalls ?? []
  await openCoordinatorPort(session, host, { port: portOf(options.advertise), firewalls })
  return (await chooseAddresses(session, { host, hosts }, options.advertise)).advertise
}

const restoreOnFirstHost = async (
  session: Session,
  site: NewSite,
  given: BackupSource,
): Promise<BackupSource> => {
  const { progress } = session
  const { hosts, options } = site
  const [host] = hosts
  const profile = currentProfile(progress.io)
  await refuseIfSiteRuns(session, profile)
  const release = findRelease()
  throwProblems(session, [...hosts.map(usedHostProblem), ...releaseProblems(release, host, hosts)])
  const key = await readRecoveryKey(session, options.recoveryKeyFile)
  const keys = coordinatorKeysOf(key, profile)
  await installForRestore(session, host, release)
  const source = await provideSource(session, host, given)
  progress.stage(`Looking for backups in ${given.url}`)
  const result = await host.root.run(downloadScript(source, keys))
  requireSuccess(session, `${host.label} can't get the coordinator's backup`, result)
  progress.io.out(sanitizeText(result.stdout))
  const backup = await fetchBackup(
    session,
    await findNewestBackup(session, [host], { fromRecoveryKey: keys }),
    key,
  )
  progress.io.out(`${describeRestore(backup.manifest, progress.io.now(), site)}\n`)
  if (options.yes !== true)
    await confirm(session, `Restore the coordinator on ${host.label}?`, 'Nothing was restored.')
  await restoreOnHost(session, host, {
    backup: backup.oneTime,
    coordinatorKeys: [...keys, backup.signer],
    advertise: await chooseAdvertise(session, site),
    isRehearsal: options.rehearse === true,
  })
  return source
}

/** Only a coordinator that this command has restored, in the same mode, may be continued with. */
const assertRestored = async (io: Io, { hosts: [host], options }: NewSite): Promise<void> => {
  const { since, rehearsal = false } = await io.client().call('recovery.read')
  if (since !== null && rehearsal === (options.rehearse === true)) return
  throw new CliError(3, `${host.label} runs ${rehearsal ? "a rehearsal's" : 'a'} coordinator already`, {
    remedy: 'Name a new machine first, or reinstall that one.',
  })
}

/** Restores the coordinator on the first host, unless an earlier attempt has, and connects it to the backups. */
export const restoreSiteCoordinator = async (
  session: Session,
  site: NewSite,
  given: BackupSource,
): Promise<Coordinator> => {
  const [host] = site.hosts
  const restoredFrom = placeOf(host) === null ? await restoreOnFirstHost(session, site, given) : null
  const { urls: _standbys, ...profile } = currentProfile(session.progress.io) ?? {}
  const coordinator = await logInAgain(session, host, 'url' in profile ? (profile as Profile) : null)
  session.ifInterrupted(`The coordinator is restored on ${host.label}.`)
  await assertRestored(coordinator.io, site)
  await connectSource(session, coordinator.io, restoredFrom ?? (await provideSource(session, host, given)))
  return coordinator
}
