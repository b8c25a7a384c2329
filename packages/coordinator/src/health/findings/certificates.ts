import { compareNames, createMessage, DAY_MS, type Finding, type Message } from '@drover/protocol'
import { formatUtcDate } from '@drover/protocol/summary'
import { finding } from '../../core/planner/finding.ts'
import { warning } from './levels.ts'
import { RENEW_BEFORE_MS, wantsCertificateRenewal } from '../../core/planner/rotation/renew-certificates.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { type CertificateExpiry, certificatesNearExpiry } from '../expiring-certificates.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { policyFailure } from '../../fleet/state/tasks.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { idsOf } from '../../core/planner/cluster-state/names.ts'
import { policyHold } from '../../fleet/state/holds.ts'

/** The renewal gets half a day, because it takes hours in a large cluster. */
const URGENT_LEAF_MS = RENEW_BEFORE_MS - DAY_MS / 2
const URGENT_CA_MS = 180 * DAY_MS

type LeafCertificateExpiry = {
  readonly level: Finding['level']
  readonly hasExpired: boolean
  readonly named: Message['args']
}

const leafFinding = (
  state: FleetState,
  { name, spec }: ClusterRow,
  { level, hasExpired, named, isDown }: LeafCertificateExpiry & { readonly isDown: boolean },
): Omit<Finding, 'on'> => {
  const failure = policyFailure(state, 'renew-certificates', name)
  const why = failure ?? policyHold(state, 'renew-certificates', name)
  // The reason may advise an apply, which needs the quorum.
  if (why !== undefined && !isDown)
    return {
      level: failure === undefined ? level : 'asks',
      said: createMessage('finding.renewal-blocked', { ...named, why }),
    }
  if (hasExpired) return { level, said: createMessage('finding.certificates-expired', named) }
  if (!wantsCertificateRenewal(spec) || level === 'asks')
    return { level, said: createMessage('finding.certificates-end', named) }
  if (spec.upgrade?.window === undefined)
    return { level, said: createMessage('finding.renewal-planned', named) }
  const { window, timeZone } = spec.upgrade
  return { level, said: createMessage('finding.certificates-renewed', { ...named, window, timeZone }) }
}

/**
 * Reports k3s certificates that expire within 90 days of `now` (ms), and cluster CAs that expire within two
 * years.
 */
export const findExpiringCertificates = (
  state: FleetState,
  cluster: ClusterRow,
  { now, isDown }: { readonly now: number; readonly isDown: boolean },
): Finding[] => {
  const { own, authority } = certificatesNearExpiry(state, cluster, now)
  const argsOf = ({ at }: CertificateExpiry): { cluster: string; date: string } => ({
    cluster: cluster.name,
    date: formatUtcDate(at),
  })
  const levelOf = ({ at }: CertificateExpiry, urgent: number): Finding['level'] =>
    at < now + urgent ? 'asks' : 'note'
  const leaf = own[0]
  const ca = authority[0]
  const found: Finding[] = []
  if (leaf !== undefined) {
    const named = { ...argsOf(leaf), host: hostNameOf(state, leaf.id), count: own.length }
    const level = levelOf(leaf, URGENT_LEAF_MS)
    found.push({
      ...leafFinding(state, cluster, { level, hasExpired: leaf.at <= now, named, isDown }),
      on: own.map(({ id }) => id),
    })
  }
  if (ca !== undefined)
    found.push(finding(levelOf(ca, URGENT_CA_MS), createMessage('finding.ca-ends', argsOf(ca))))
  return found
}

/**
 * Reports servers that still serve a certificate from the previous CA. That is normal during a CA rotation,
 * so it only counts host reports made after the last plan execution ended.
 */
export const findOldCaCertificates = (
  state: FleetState,
  { name, resolved: { roles } }: Pick<ClusterRow, 'name' | 'resolved'>,
): readonly Finding[] => {
  if (!mayGoAhead(state, name, 'needs-rest')) return []
  const run = state.runs.get(name)
  const since = run?.endedAt ?? run?.startedAt ?? 0
  const outdated = memberHostsOf(state, roles).filter(
    ({ inventory: { sections, seenAt } }) =>
      sections.state?.certificates?.isOfOtherCa === true && (seenAt.state ?? 0) > since,
  )
  if (outdated.length === 0) return []
  const hosts = outdated.map((host) => host.name).toSorted(compareNames)
  return [warning('finding.old-issuer', { cluster: name, hosts: hosts.join(', ') }, idsOf(outdated))]
}
