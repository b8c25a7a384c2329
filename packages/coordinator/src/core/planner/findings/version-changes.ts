import { compareVersions, type Finding, type PlanInput, type Said, say, versionParts } from '@drover/protocol'
import { restoreOf } from '../requests.ts'
import { isOnEtcd } from '../servers/datastore.ts'
import type { Member } from '../servers/members.ts'
import { canGoBack, LAST_OF_ETCD_3_5 } from '../upgrade/way-back.ts'
import { finding } from './finding.ts'
import { runningOn } from './upgrade.ts'

/**
 * The first release of each line whose etcd (3.5.26) repairs its stored member list. Later releases have etcd
 * 3.6, which trusts that list, so long-removed members would come back and quorum would be lost.
 */
const MENDS_MEMBERS = ['v1.32.11+k3s3', LAST_OF_ETCD_3_5] as const
const [OLDEST, LAST] = MENDS_MEMBERS

/** Returns the next minor version as a spec may write it, e.g. `v1.35` for v1.34.3+k3s1. */
const nextMinor = (version: string): string => {
  const [major, minor] = versionParts(version)
  return `v${String(major)}.${String(minor + 1)}`
}

/** Returns the release that an etcd server must run first, or null if it can upgrade directly. */
const stopBefore = (have: string, want: string): string | null => {
  const minorOf = (version: string): number => versionParts(version)[1]
  const isMended =
    compareVersions(have, MENDS_MEMBERS.find((one) => minorOf(one) === minorOf(have)) ?? OLDEST) >= 0
  return isMended || compareVersions(want, LAST) <= 0 ? null : LAST
}

/** Returns why a host can't go directly from one release to another, or null if it can. */
const against = (have: string, want: string, isMember: boolean): Said | null => {
  if (compareVersions(want, have) < 0)
    return canGoBack({ from: have, to: want }, isMember) ? null : say('finding.downgrade', { want, have })
  if (versionParts(want)[1] - versionParts(have)[1] > 1)
    return say('finding.skips-minor', { want, have, next: nextMinor(have) })
  const first = isMember ? stopBefore(have, want) : null
  return first === null ? null : say('finding.etcd-first', { want, have, first })
}

/**
 * Reports a version that the host can't move to from its current one, or that has no known hash for its
 * architecture.
 */
export const findVersionChanges = (
  input: PlanInput,
  { id, name, arch, own, role }: Member,
): readonly Finding[] => {
  const want = input.spec.k3s.version
  if (input.settled.artifacts[arch] === undefined)
    return [finding('fatal', say('finding.no-hash', { version: want, arch }), [id])]
  const have = runningOn({ own })
  if (have === undefined || have === want) return []
  // A downgrade is allowed during a restore, because the older k3s gets a snapshot from its own time.
  if (restoreOf(input) !== undefined && compareVersions(want, have) < 0) return []
  const said = against(have, want, role === 'server' && isOnEtcd(input))
  if (said !== null) return [finding('fatal', said, [id])]
  return compareVersions(want, have) < 0
    ? [finding('asks', say('finding.goes-back', { host: name, have, want }), [id])]
    : []
}
