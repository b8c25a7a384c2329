/**
 * The name of the snapshot taken before a cluster upgrades to a release. A server may already have one with
 * that name.
 */
export const preUpgradeSnapshotName = (version: string, incarnation: number): string =>
  `before-${version.replaceAll('+', '-')}-${String(incarnation)}`
