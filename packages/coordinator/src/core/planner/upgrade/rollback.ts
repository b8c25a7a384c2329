import { compareK3sVersions, parseK3sVersion } from '@drover/protocol'

/** The last k3s release before those that may ship etcd 3.6, whose data an older etcd can't use. */
export const LAST_K3S_WITH_ETCD_3_5 = 'v1.33.7+k3s3'

const hasEtcd36 = (version: string): boolean => compareK3sVersions(version, LAST_K3S_WITH_ETCD_3_5) > 0

/**
 * True if k3s can be downgraded without a restore: within a minor version and, on etcd, without crossing from
 * etcd 3.6 to 3.5.
 */
export const canDowngradeInPlace = (
  { from, to }: { readonly from: string; readonly to: string },
  isOnEtcd: boolean,
): boolean => {
  const [major, minor] = parseK3sVersion(from)
  const [majorBefore, minorBefore] = parseK3sVersion(to)
  const isSameLine = major === majorBefore && minor === minorBefore
  return isSameLine && !(isOnEtcd && hasEtcd36(from) !== hasEtcd36(to))
}

/**
 * The name of the snapshot taken before a cluster upgrades to a release. A server may already have one with
 * that name.
 */
export const preUpgradeSnapshotName = (version: string, incarnation: number): string =>
  `before-${version.replaceAll('+', '-')}-${String(incarnation)}`
