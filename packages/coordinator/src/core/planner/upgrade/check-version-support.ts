import { K3S_LAYOUT, type ClusterSpec, type Finding, formatMessage, type HostId } from '@drover/protocol'
import { findingsInSettings, versionFindingsIn } from '@drover/protocol/spec'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

type Input = Pick<ResolveInput, 'spec' | 'approved' | 'isAdoption' | 'isRestore' | 'view'>

/** Checks the settings that each host kept when it was adopted, because the new k3s reads them too. */
const findingsOnHosts = ({ view }: Input, spec: ClusterSpec): readonly Finding[] =>
  Object.entries(view.hosts).flatMap(([id, { cluster, name, own }]) => {
    const kept = cluster === spec.cluster ? Object.entries(own.config?.kept ?? {}) : []
    const config = Object.fromEntries(kept.map(([key, values]) => [key, [...values]]))
    return findingsInSettings(spec, config, `${K3S_LAYOUT.adopted} on ${name}`).map((found) => ({
      ...found,
      on: [id as HostId],
    }))
  })

const findingsFor = (input: Input, spec: ClusterSpec): readonly Finding[] => [
  ...versionFindingsIn(spec).map(([, found]) => found),
  ...findingsOnHosts(input, spec),
]

const keyOf = ({ level, said }: Finding): string => `${level} ${formatMessage(said)}`

/**
 * Reports the feature gates, flags, options and APIs that the spec's k3s version lacks. A problem that the
 * cluster already has is only a warning, so that it blocks neither a repair nor another change.
 */
export const checkVersionSupport = (input: Input): readonly Finding[] => {
  const { spec, approved, isAdoption, isRestore } = input
  const found = findingsFor(input, spec)
  const running = approved ?? (isAdoption === true || isRestore === true ? spec : undefined)
  if (found.length === 0 || running === undefined) return found
  const before = new Set(findingsFor(input, running).map(keyOf))
  return found.map((one) => (before.has(keyOf(one)) ? { ...one, level: 'asks' } : one))
}
