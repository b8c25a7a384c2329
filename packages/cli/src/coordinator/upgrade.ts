import { formatNameList } from '@drover/protocol'
import { compareVersions } from '@drover/protocol/agent-update'
import { upgradeAgents } from '../agent-updates/upgrade-agents.ts'
import { CliError, nullOnCliError } from '../cli-error.ts'
import type { Profile } from '../client/profile.ts'
import { addressOf } from '../client/urls.ts'
import type { Io } from '../io.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { confirm } from '../up/apply-plan.ts'
import { enrolHosts, withEnrolment } from '../up/enrol-hosts.ts'
import { findRelease, releaseProblems } from '../up/install-coordinator.ts'
import { type CoordinatorPlace, startAndReach } from '../up/login.ts'
import type { SshOptions } from '../up/options.ts'
import { type Session, throwProblems } from '../up/session.ts'
import { describeDatabaseRollback } from './describe-rollback.ts'
import { knownHostsOf, reachSurvivors } from './known-hosts.ts'
import { installRelease, readReleases, rollBack, type Versions, versionOf } from './switch-release.ts'
import { awaitHosts, findPlace, onlineHosts } from './running-coordinator.ts'

export type UpgradeCoordinatorOptions = SshOptions & { readonly yes?: boolean; readonly rollback?: boolean }

const SIGNATURE_MINUTES = 90 * 1440

const requirePlace = async (
  session: Session,
  profile: Profile,
  name: string | undefined,
): Promise<CoordinatorPlace> => {
  const place = await findPlace(session, profile, name)
  if (place !== undefined) return place
  throw new CliError(1, `no host that was tried has the coordinator at ${profile.url} as a service`, {
    remedy: `Nothing was changed. Name its machine as you would to ssh: drover upgrade coordinator root@${addressOf(profile.url).ip}\nFor a container, see docs/guides/install.md`,
  })
}

/**
 * Goes by the version in each host's handshake, because a restored database has older facts until the host's
 * next report. The hosts in `known` count even if they haven't reconnected.
 */
const hostsNewerThan = async (
  io: Io,
  version: string,
  known: readonly string[] = [],
): Promise<readonly string[]> =>
  ((await io.client().call('host.list').catch(nullOnCliError)) ?? [])
    .filter(({ state }) => state === 'active')
    .filter(
      ({ name, agentVersion }) => known.includes(name) || compareVersions(agentVersion ?? '', version) > 0,
    )
    .map(({ name }) => name)

/**
 * Downgrades Drover agents by running the join command again, because a host refuses a signed update to a
 * lower version.
 */
const downgradeAgents = async (session: Session, io: Io, newer: readonly string[]): Promise<void> => {
  const known = knownHostsOf(io.profile()).filter(({ name }) => newer.includes(name))
  const logins = known.map(({ ssh }) => ssh)
  const hosts = logins.length === 0 ? [] : await reachSurvivors(session, logins)
  if (hosts.length > 0)
    await withEnrolment(session, { io, hosts, label: [], rejoinsAll: true }, (one) =>
      enrolHosts(session, io, one),
    )
  const reached = known.filter(({ ssh }) => hosts.some(({ label }) => label === ssh.text))
  const left = newer.filter((host) => !reached.some(({ name }) => name === host))
  if (left.length > 0)
    session.progress.print(
      `These hosts keep the newer Drover agent until you run the output of drover join-command there: ${formatNameList(left)}`,
    )
}

const chooseVersions = async (place: CoordinatorPlace, isRollback: boolean): Promise<Versions> => {
  const { current: from, other } = await readReleases(place.host)
  const to = isRollback ? other : findRelease().version
  const order = compareVersions(versionOf(to ?? from), versionOf(from))
  if (to !== undefined && (isRollback ? order <= 0 : order >= 0)) return { from, to }
  throw isRollback
    ? new CliError(3, `${place.host.label} has no release from before ${versionOf(from)}`, {
        remedy: 'Nothing was changed. Only the last upgrade can be rolled back.',
      })
    : new CliError(3, `the coordinator has ${versionOf(from)}, which is newer than this drover command`, {
        remedy:
          'Install a newer drover command. To undo the last upgrade: drover upgrade coordinator --rollback',
      })
}

const describe = async (
  session: Session,
  { host }: CoordinatorPlace,
  { from, to, isRollback }: Versions & { readonly isRollback: boolean },
): Promise<readonly string[]> =>
  isRollback
    ? [
        `roll the coordinator on ${host.label} back from ${versionOf(from)} to ${versionOf(to)}`,
        await describeDatabaseRollback(session, host, { from, to }),
        'reinstall the older Drover agent over ssh on the hosts that were enrolled from this machine',
      ]
    : [
        `back up the database of the coordinator on ${host.label}`,
        `upgrade it from ${versionOf(from)} to ${to}, and roll it back if it doesn't start`,
        'sign the Drover agent of that release, and update all hosts to it',
      ]

/** Brings the coordinator and the Drover agents to this command's release, or back to the one before. */
export const upgradeCoordinator = async (
  session: Session,
  name: string | undefined,
  { yes, rollback: isRollback = false }: UpgradeCoordinatorOptions,
): Promise<Versions> => {
  const { progress } = session
  const profile = progress.io.profile()
  if (profile.urls !== undefined)
    throw new CliError(3, 'the coordinator has standbys, which must be upgraded first', {
      remedy: 'See "Upgrade the coordinators" in docs/guides/postgresql.md, then run: drover upgrade agents',
    })
  const place = await requirePlace(session, profile, name)
  const versions = await chooseVersions(place, isRollback)
  if (!isRollback) throwProblems(session, releaseProblems(findRelease(), place.host, []))
  // A rollback must also work on a coordinator that doesn't start.
  const before = isRollback ? progress.io : (await startAndReach(session, profile, place)).io
  const online = await onlineHosts(before).catch(nullOnCliError)
  const updated = await hostsNewerThan(before, versionOf(versions.to))
  const steps = (await describe(session, place, { ...versions, isRollback })).map((step) => `  - ${step}\n`)
  progress.io.out(sanitizeText(`\nk3s keeps running. Drover will:\n${steps.join('')}\n`))
  if (yes !== true) await confirm(session, 'Go ahead?', 'Nothing was changed.')
  if (!isRollback) await installRelease(session, place, findRelease())
  else if (await rollBack(session, place, versions))
    progress.print(
      'The database is the one from before the upgrade. Check what differs with: drover recovery',
    )
  const { io } = await startAndReach(session, profile, place)
  const result = { from: versionOf(versions.from), to: versionOf(versions.to) }
  progress.print(
    `The coordinator runs ${result.to}.${isRollback ? '' : ' To undo this: drover upgrade coordinator --rollback'}`,
  )
  session.ifInterrupted(`The coordinator runs ${result.to}.`)
  await awaitHosts(session, io, online)
  progress.pause()
  await (isRollback
    ? downgradeAgents(session, io, await hostsNewerThan(io, result.to, updated))
    : upgradeAgents(io, { cluster: [], host: [], validFor: SIGNATURE_MINUTES, yes: true, wait: true }))
  return result
}
