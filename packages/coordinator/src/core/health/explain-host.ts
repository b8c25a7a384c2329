import { asEffectOf, type HostVerdicts, isFalse, isTrue, mapVerdicts, type Verdict } from './verdict.ts'

/** Reasons that say that k3s isn't up, but not why. */
const UNEXPLAINED_REASONS: ReadonlySet<string> = new Set([
  'CrashLoop',
  'K3sExited',
  'K3sStarting',
  'StartStalled',
])
/** Reasons for a k3s failure that the host's disk or memory condition describes more exactly. */
const OF_SHORTAGE: ReadonlySet<string> = new Set(['DiskFull', 'NoSpaceLeft', 'DiskReadOnly', 'OutOfMemory'])
/** What a k3s reports that is stalled by its disk or by a lack of memory. */
const OF_SICKNESS: ReadonlySet<string> = new Set(['K3sFrozen', 'WaitingForPeers'])
/** Reasons that a wrong clock can cause. */
const ABOUT_CERTIFICATES = /^Certificate(?:Expired|NotYetValid)$/
/** Drift reasons that say only that the planner has a pending step. Most other faults also cause such a step. */
const VAGUE_DRIFT: ReadonlySet<string> = new Set(['RestartPending', 'SpecNotApplied', 'UpgradeStopped'])
/**
 * Findings that a fault's usual advice would hide. They count as the root cause of a k3s fault, so that their
 * own remedy is shown.
 */
const BEYOND_APPLY: ReadonlySet<string> = new Set([
  'finding.cluster-moved',
  'finding.move-refused',
  'finding.move-waits',
  'finding.data-lost',
  'finding.ran-newer',
  'finding.node-password',
  'finding.reserve-exceeds-memory',
])

/** Returns the verdict about k3s if it means that k3s isn't up, and not just that it is unchecked. */
export const ifK3sDown = (k3s: Verdict): Verdict | undefined =>
  isTrue(k3s) || k3s.reason === 'Checking' ? undefined : k3s

const firstFault = (...verdicts: readonly Verdict[]): Verdict | undefined => verdicts.find(isFalse)

const shortageOf = (host: HostVerdicts): Verdict | undefined =>
  firstFault(host.DiskAvailable, host.InodesAvailable, host.MemoryAvailable, host.ClockSynchronized)

const slowDiskOf = ({ DiskAvailable: disk }: HostVerdicts): Verdict | undefined =>
  disk.reason === 'DiskSlow' ? disk : undefined

const sicknessOf = (host: HostVerdicts): Verdict | undefined =>
  firstFault(host.MemoryAvailable) ?? slowDiskOf(host)

/** A host without memory keeps its disk busy with reading its programs again. */
const explainSlowDisk = (host: HostVerdicts): HostVerdicts => ({
  ...host,
  DiskAvailable: asEffectOf(host.DiskAvailable, slowDiskOf(host) && firstFault(host.MemoryAvailable)),
})

const causeOfK3sFault = (host: HostVerdicts): Verdict | undefined => {
  const { K3sRunning: k3s, MatchesSpec: drift } = host
  if (BEYOND_APPLY.has(drift.finding?.code ?? '')) return drift
  if (ABOUT_CERTIFICATES.test(k3s.reason)) return firstFault(host.ClockSynchronized)
  if (OF_SICKNESS.has(k3s.reason)) return sicknessOf(host)
  if (OF_SHORTAGE.has(k3s.reason)) return shortageOf(host)
  if (!UNEXPLAINED_REASONS.has(k3s.reason)) return undefined
  return shortageOf(host) ?? (VAGUE_DRIFT.has(drift.reason) ? undefined : firstFault(drift))
}

const explainControlPlane = (host: HostVerdicts): HostVerdicts => {
  const k3s = asEffectOf(host.K3sRunning, causeOfK3sFault(host))
  const down = ifK3sDown(k3s)
  const shortage = shortageOf(host)
  // k3s removes a server's etcd member when its Node is deleted.
  const deleted = [host.NodeReady].filter(({ reason }) => reason === 'NodeMissing')
  const etcd = asEffectOf(host.EtcdMemberHealthy, down ?? firstFault(...deleted) ?? shortage)
  const api = asEffectOf(host.APIServerAvailable, down ?? firstFault(etcd) ?? shortage)
  return { ...host, K3sRunning: k3s, EtcdMemberHealthy: etcd, APIServerAvailable: api }
}

const explainNode = (host: HostVerdicts): HostVerdicts => {
  const down = ifK3sDown(host.K3sRunning)
  const { APIServerAvailable: api, NodeReady } = host
  const moved = [host.MatchesSpec].filter(({ reason }) => reason === 'NodeAddressMissing')
  const endpoint = asEffectOf(
    host.EndpointReachable,
    down ?? firstFault(api, host.ClockSynchronized, ...moved),
  )
  const below =
    NodeReady.reason === 'NodeMissing' ? undefined : (firstFault(api, endpoint) ?? shortageOf(host))
  const node = asEffectOf(NodeReady, down ?? below)
  // A Node under pressure still has its network.
  const broken = [node].filter(({ reason }) => !reason.endsWith('Pressure'))
  const network = asEffectOf(host.PodNetworkReachable, down ?? firstFault(...broken, ...moved))
  const dns = asEffectOf(host.DNSReachable, down ?? firstFault(network, ...broken))
  return {
    ...host,
    EndpointReachable: endpoint,
    NodeReady: node,
    PodNetworkReachable: network,
    DNSReachable: dns,
  }
}

const explainInstallation = (host: HostVerdicts): HostVerdicts => {
  const { K3sRunning: k3s, MatchesSpec: drift, StartsAtBoot: boot, CertificatesValid: certificates } = host
  const others = Object.values(host).filter((verdict) => verdict !== drift && verdict !== certificates)
  const down = k3s.causedBy === drift.reason ? undefined : ifK3sDown(k3s)
  const repaired = VAGUE_DRIFT.has(drift.reason)
    ? firstFault(
        host.NodeReady,
        host.APIServerAvailable,
        host.EndpointReachable,
        host.PodNetworkReachable,
        host.DNSReachable,
        boot,
      )
    : undefined
  return {
    ...host,
    MatchesSpec: asEffectOf(drift, down ?? repaired),
    StartsAtBoot: asEffectOf(boot, firstFault(k3s)),
    CertificatesValid: asEffectOf(
      certificates,
      others.find(({ reason }) => ABOUT_CERTIFICATES.test(reason)) ??
        (isFalse(certificates) ? undefined : ifK3sDown(k3s)),
    ),
  }
}

/**
 * Marks Unknown verdicts as effects. A check that needs the API is explained by the API's fault. Of several
 * verdicts with the same reason, only the first is reported.
 */
const explainUnknown = (host: HostVerdicts): HostVerdicts => {
  const slow = [host.APIServerAvailable].find(({ reason }) => reason === 'APIServerSlow')
  const noApi = firstFault(host.APIServerAvailable, host.EndpointReachable) ?? slow
  const seen = new Map<string, Verdict>()
  return mapVerdicts(host, (verdict) => {
    if (isTrue(verdict) || verdict.causedBy !== undefined) return verdict
    const first = seen.get(verdict.reason)
    if (first === undefined) seen.set(verdict.reason, verdict)
    if (isFalse(verdict)) return verdict
    return asEffectOf(verdict, verdict.reason === 'APIUnavailable' ? (noApi ?? first) : first)
  })
}

/**
 * Marks the verdicts of a host that follow from another of its own. Each layer depends on the ones below:
 * resources, k3s, etcd, the API, the Node, the pod network, DNS.
 */
export const explainWithinHost = (host: HostVerdicts): HostVerdicts =>
  explainUnknown(explainInstallation(explainNode(explainControlPlane(explainSlowDisk(host)))))
