import {
  type ClusterSpec,
  canDowngradeInPlace,
  LAST_K3S_WITH_ETCD_3_5,
  compareK3sVersions,
  type Finding,
  type PlannerInput,
  type Message,
  createMessage,
  parseK3sVersion,
} from '@drover/protocol'
import { restoreRequestOf } from '../requests.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import type { Member } from '../cluster-state/members.ts'
import { minorOf } from '../cluster-state/host-state.ts'
import { finding } from '../finding.ts'
import { runningVersionOf } from './check-upgrade.ts'

/**
 * For each minor version, the first k3s release whose etcd (3.5.26) repairs its stored member list. etcd 3.6
 * trusts that list, so skipping this release would bring back long-removed members and lose quorum.
 */
const MEMBER_LIST_FIX_VERSIONS = ['v1.32.11+k3s3', 'v1.33.7+k3s3'] as const
const [OLDEST, LAST] = MEMBER_LIST_FIX_VERSIONS

/** The first k3s with etcd 3.6.11 or later, which a rolling upgrade to the etcd 3.7 of k3s v1.37 needs. */
const READY_FOR_ETCD_3_7 = 'v1.36.2+k3s1'
const FIRST_MINOR_WITH_ETCD_3_7 = 37

/**
 * The first k3s with etcd 3.7.4. An earlier etcd 3.7 panics at its start if its log still has an entry that
 * etcd 3.5 wrote. Drover can't see whether it has, and a server can't be rolled back to etcd 3.6.
 */
const FIRST_SAFE_ETCD_3_7 = 'v1.37.4+k3s1'

const hasEtcd37 = (version: string): boolean => parseK3sVersion(version)[1] >= FIRST_MINOR_WITH_ETCD_3_7

/** Returns the next minor version as a spec may write it, e.g. `v1.35` for v1.34.3+k3s1. */
const nextMinor = (version: string): string => {
  const [major, minor] = parseK3sVersion(version)
  return `v${String(major)}.${String(minor + 1)}`
}

/** Returns the release that an etcd server must run first, or null if it can upgrade directly. */
const requiredIntermediateVersion = (have: string, want: string): string | null => {
  const hasFix =
    compareK3sVersions(
      have,
      MEMBER_LIST_FIX_VERSIONS.find((one) => minorOf(one) === minorOf(have)) ?? OLDEST,
    ) >= 0
  return hasFix || compareK3sVersions(want, LAST_K3S_WITH_ETCD_3_5) <= 0 ? null : LAST
}

/** Returns why a host can't go directly from one release to another, or null if it can. */
const versionChangeBlocker = (
  { cluster, k3s }: ClusterSpec,
  have: string,
  isEtcdMember: boolean,
): Message | null => {
  const want = k3s.version
  if (compareK3sVersions(want, have) < 0)
    return canDowngradeInPlace({ from: have, to: want }, isEtcdMember)
      ? null
      : createMessage('finding.downgrade', { cluster, want, have })
  if (parseK3sVersion(want)[1] - parseK3sVersion(have)[1] > 1)
    return createMessage('finding.skips-minor', { want, have, next: nextMinor(have) })
  if (!isEtcdMember) return null
  if (hasEtcd37(want) && !hasEtcd37(have)) {
    if (compareK3sVersions(have, READY_FOR_ETCD_3_7) < 0)
      return createMessage('finding.etcd-patch-first', { want, have, first: READY_FOR_ETCD_3_7 })
    if (compareK3sVersions(want, FIRST_SAFE_ETCD_3_7) < 0)
      return createMessage('finding.etcd-may-crash', { want, first: FIRST_SAFE_ETCD_3_7 })
  }
  const first = requiredIntermediateVersion(have, want)
  return first === null ? null : createMessage('finding.etcd-first', { want, have, first })
}

/**
 * Returns a newer version that a server has run outside Drover, if the server can't be downgraded from there
 * to the spec's version. The version comes from a binary that was installed by hand, or from the server's
 * Node.
 */
const newerVersionRunByHand = (input: PlannerInput, { role, own, external }: Member): string | undefined => {
  const want = input.spec.k3s.version
  if (role === 'agent' || own.drift.binary === undefined || restoreRequestOf(input) !== undefined)
    return undefined
  return [own.drift.binary.hasRun ? own.binary?.version : undefined, external.kubelet]
    .flatMap((version) => version ?? [])
    .find(
      (from) =>
        compareK3sVersions(from, want) > 0 && !canDowngradeInPlace({ from, to: want }, isOnEtcd(input)),
    )
}

/** A host that was upgraded by hand to the spec's version has nothing left to change. */
const isUpgradedByHand = ({ spec }: PlannerInput, { own }: Member): boolean =>
  own.drift.binary?.hasRun === true && own.binary?.version === spec.k3s.version

const checkPlannedChange = (input: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name, role } = member
  const have = runningVersionOf(member)
  const want = input.spec.k3s.version
  if (have === undefined || have === want || isUpgradedByHand(input, member)) return []
  // A downgrade is allowed during a restore, because the older k3s starts from a snapshot of its own version.
  if (restoreRequestOf(input) !== undefined && compareK3sVersions(want, have) < 0) return []
  const message = versionChangeBlocker(input.spec, have, role === 'server' && isOnEtcd(input))
  if (message !== null) return [finding('fatal', message, [id])]
  return compareK3sVersions(want, have) < 0
    ? [finding('asks', createMessage('finding.goes-back', { host: name, have, want }), [id])]
    : []
}

/**
 * Reports a version that the host can't move to from its current one, or that has no known hash for its
 * architecture.
 */
export const checkVersionChange = (input: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name: host, arch } = member
  const want = input.spec.k3s.version
  if (input.resolved.artifacts[arch] === undefined)
    return [finding('fatal', createMessage('finding.no-hash', { version: want, arch }), [id])]
  const have = newerVersionRunByHand(input, member)
  return have === undefined
    ? checkPlannedChange(input, member)
    : [finding('fatal', createMessage('finding.ran-newer', { host, have, want }), [id])]
}
