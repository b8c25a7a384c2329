import { compareK3sVersions } from '../../k3s/version.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue } from '../errors/spec-error.ts'

/** The oldest k3s version that Drover's option table covers. */
const MIN_K3S_VERSION = 'v1.32.4+k3s1'
/** k3s versions with a known defect, and the reason to avoid them. */
const KNOWN_BAD: readonly { readonly from: string; readonly to: string; readonly why: string }[] = [
  {
    from: 'v1.32.0+k3s1',
    to: 'v1.32.3+k3s9',
    why: 'opens the read-only kubelet port 10255 to anyone (CVE-2025-46599); use v1.32.4+k3s1 or later',
  },
]

/** Rejects k3s versions that are too old or known to be bad. */
export const checkK3sVersion = ({ k3s: { version } }: ClusterSpec): readonly SpecIssue[] => {
  const path = ['k3s', 'version']
  const bad = KNOWN_BAD.find(
    ({ from, to }) => compareK3sVersions(version, from) >= 0 && compareK3sVersions(version, to) <= 0,
  )
  if (bad !== undefined) return [{ path, value: version, reason: bad.why }]
  return compareK3sVersions(version, MIN_K3S_VERSION) < 0
    ? [
        {
          path,
          value: version,
          reason: `is older than ${MIN_K3S_VERSION}, the oldest version that Drover installs`,
        },
      ]
    : []
}
