import { compareK3sVersions } from '../../k3s/version.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { OLDEST_ADOPTABLE_K3S, OLDEST_NEW_K3S } from '../../systems/features.ts'
import type { SpecIssue } from '../errors/spec-error.ts'

/** Rejects k3s versions that no cluster may have. The plan decides about those that only a running one may. */
export const checkK3sVersion = ({ k3s: { version } }: ClusterSpec): readonly SpecIssue[] =>
  compareK3sVersions(version, OLDEST_ADOPTABLE_K3S) < 0
    ? [
        {
          path: ['k3s', 'version'],
          value: version,
          reason: `is too old: a new cluster needs ${OLDEST_NEW_K3S} or later, and a running one v1.28 or later`,
        },
      ]
    : []
