import type { CauseFix, HostConditionType } from '@drover/protocol'
import { type LostWorkload, OCCUPIED_REASONS } from '@drover/protocol/summary'
import { hostThatStopped } from './outage.ts'
import type { ConditionInput, EvaluatedMember } from './input.ts'
import { damagedDatastoreFix, LOST_DATA, outageOf } from './quorum.ts'
import {
  asEffectOf,
  type ClusterVerdicts,
  type HostVerdicts,
  isFalse,
  isRootFault,
  isTrue,
  mapVerdicts,
  type Verdict,
} from './verdict.ts'

/** The verdicts of a cluster and its members. */
export type Evaluation = { readonly cluster: ClusterVerdicts; readonly hosts: readonly EvaluatedMember[] }

/** The faults that can have effects on other hosts. */
type SharedCauses = {
  /** Why the API is down, or why nothing is known about it. */
  readonly api: Verdict | undefined
  readonly endpoint: Verdict | undefined
  /** Why each host is down or its Node isn't Ready, by name. */
  readonly down: ReadonlyMap<string, Verdict | undefined>
  /** The first fault in `down`. */
  readonly host: Verdict | undefined
  /** The first fault in `down` that is so recent that Kubernetes may not have moved the host's pods yet. */
  readonly pods: Verdict | undefined
  readonly network: Verdict | undefined
  /**
   * Returns the fault of the host whose loss, according to a server, keeps a matching workload from running.
   * The age of the fault doesn't matter.
   */
  readonly stopped: (isMeant: (workload: LostWorkload) => boolean) => Verdict | undefined
}

/** The pod network fails between two hosts, and these reasons don't say at which end. */
const BETWEEN_HOSTS: ReadonlySet<string> = new Set(['PodNetworkBlocked', 'PodNetworkMtu', 'PeerUnreachable'])
/** What a k3s without its API servers, or without their quorum, reports about itself. */
const STRANDED: ReadonlySet<string> = new Set([
  'WaitingForPeers',
  'K3sStarting',
  'StartStalled',
  'CrashLoop',
  'K3sExited',
  'ServerUnreachable',
  'EtcdJoinFailed',
])
/** No fault of a host or of the network explains these. */
const OWN_FAULT_OF_WORKLOAD: ReadonlySet<string> = new Set([
  'ImagePullFailing',
  'ImagePullRateLimited',
  'ComponentScaledToZero',
  'ComponentMissing',
  'HelmReleaseFailed',
])
const DISCONNECTED: ReadonlySet<string> = new Set([
  'HostUnreachable',
  'HostNotResponding',
  ...OCCUPIED_REASONS,
])
/** The DNS check finds these, but they are faults of the host's own network. */
const NO_SERVICES: ReadonlySet<string> = new Set(['ServiceRulesMissing', 'ServiceRouteMissing'])

const hostFaultOf = ({ verdicts }: EvaluatedMember): Verdict | undefined =>
  outageOf(verdicts) ?? [verdicts.NodeReady].find(isFalse)

const apiCauseOf = ({ EtcdQuorum: quorum, APIAvailable: api, EtcdAlarmsClear }: ClusterVerdicts) => {
  // A full etcd makes k3s exit, which also ends the quorum.
  if (EtcdAlarmsClear.reason === 'EtcdFull') return EtcdAlarmsClear
  if (quorum.reason === 'QuorumLost') return quorum
  return isTrue(api) || api.reason === 'EndpointServerDown' ? [EtcdAlarmsClear].find(isFalse) : api
}

/** If a pod network fault names a peer that is down, returns that peer's fault. */
const downPeerOf = ({ subject = '' }: Verdict, down: SharedCauses['down']): Verdict | undefined =>
  subject
    .split(' ')
    .map((word) => down.get(word))
    .find((fault) => fault !== undefined)

/** Prefers a fault with a local cause, and then the path that most hosts complain about. */
const networkCauseOf = (
  hosts: readonly EvaluatedMember[],
  down: SharedCauses['down'],
): Verdict | undefined => {
  const faults = hosts
    .flatMap(({ verdicts: { PodNetworkReachable: network, DNSReachable: dns } }) =>
      NO_SERVICES.has(dns.reason) ? [network, dns] : [network],
    )
    .filter((verdict) => isRootFault(verdict) && downPeerOf(verdict, down) === undefined)
  const byPeer = [...Map.groupBy(faults, ({ subject }) => subject).values()]
  return (
    faults.find(({ reason }) => !BETWEEN_HOSTS.has(reason)) ??
    byPeer.toSorted((a, b) => b.length - a.length)[0]?.[0]
  )
}

/** A failing webhook can also refuse Leases, while a datastore that refuses writes causes no webhook error. */
const explainWrites = (cluster: ClusterVerdicts, { api, pods, network }: SharedCauses) => {
  const { APIAcceptsWrites: writes, PodsAdmitted: admission } = cluster
  const below = api ?? pods ?? network
  if (admission.reason === 'WebhookFailing') {
    const webhook = asEffectOf(admission, below)
    return { APIAcceptsWrites: asEffectOf(writes, webhook), PodsAdmitted: webhook }
  }
  const explained = asEffectOf(writes, api)
  return {
    APIAcceptsWrites: explained,
    PodsAdmitted: asEffectOf(admission, [explained].find(isFalse) ?? below),
  }
}

/**
 * An unreachable host can't store backup copies, and a drill needs a server. Storing copies doesn't involve
 * k3s, so a fault of k3s doesn't explain missing copies.
 */
const explainBackups = (cluster: ClusterVerdicts, { api, down }: SharedCauses) => {
  const { BackupRecent: recent, BackupRedundant: copies, BackupRestorable: drill } = cluster
  const holder = down.get(copies.hosts?.[0] ?? '')
  return {
    BackupRecent: asEffectOf(recent, api),
    BackupRedundant: asEffectOf(copies, DISCONNECTED.has(holder?.reason ?? '') ? holder : undefined),
    BackupRestorable: asEffectOf(drill, drill.reason === 'DrillOverdue' ? api : undefined),
  }
}

/** A fault with a finding may be the application's own. Any other is known to be an effect. */
const explainApplications = (cluster: ClusterVerdicts, { api, host, network }: SharedCauses) => {
  const { VolumesHealthy: volumes, WorkloadsAvailable: workloads, AddonsAvailable: addons } = cluster
  const platform = [network, dnsCauseOf(cluster), cluster.PodsAdmitted].find((one) => one && isFalse(one))
  const explain = (verdict: Verdict, cause: Verdict | undefined): Verdict =>
    asEffectOf(verdict, api ?? (verdict.reason === 'ApplicationAffected' ? (host ?? cause) : undefined))
  const mayFollowPlatform = ['CrashLoopBackOff', 'PodsNotReady', 'PodsNotCreated'].includes(workloads.reason)
  return {
    VolumesHealthy: explain(volumes, undefined),
    WorkloadsAvailable: asEffectOf(
      explain(workloads, [addons, volumes].find(isFalse)),
      mayFollowPlatform ? platform : undefined,
    ),
    IngressCertificatesValid: explain(cluster.IngressCertificatesValid, undefined),
  }
}

const explainServices = (cluster: ClusterVerdicts, causes: SharedCauses): ClusterVerdicts => {
  const { api, host, pods, network, stopped } = causes
  const { ComponentsAvailable: components } = cluster
  const lostHost = stopped(({ name }) => name.endsWith(` kube-system/${components.subject ?? ''}`))
  const writes = explainWrites(cluster, causes)
  const platform = api ?? Object.values(writes).find(isFalse) ?? pods ?? network
  const ofWorkloads = (verdict: Verdict): Verdict =>
    asEffectOf(verdict, OWN_FAULT_OF_WORKLOAD.has(verdict.reason) ? api : platform)
  return {
    ...cluster,
    ...writes,
    PodNetworkAvailable: asEffectOf(cluster.PodNetworkAvailable, api ?? host ?? network),
    ComponentsAvailable: asEffectOf(ofWorkloads(components), lostHost),
    AddonsAvailable: ofWorkloads(cluster.AddonsAvailable),
    SnapshotRecent: asEffectOf(cluster.SnapshotRecent, api),
    ...explainApplications(cluster, causes),
    ...explainBackups(cluster, causes),
  }
}

type CauseLookup = (
  verdict: Verdict,
  causes: SharedCauses & { readonly dns: Verdict | undefined },
) => Verdict | undefined

const byApi: CauseLookup = (_verdict, { api }) => api
const byEndpoint: CauseLookup = (_verdict, { api, endpoint }) => api ?? endpoint

/** Which faults elsewhere explain each host condition. */
const CAUSES_ELSEWHERE: Partial<Readonly<Record<HostConditionType, CauseLookup>>> = {
  K3sRunning: ({ reason }, { api }) => (STRANDED.has(reason) ? api : undefined),
  APIServerAvailable: byApi,
  EtcdMemberHealthy: byApi,
  EndpointReachable: byEndpoint,
  NodeReady: byApi,
  PodNetworkReachable: (verdict, { api, down, network }) => {
    if (isFalse(verdict) && !BETWEEN_HOSTS.has(verdict.reason)) return downPeerOf(verdict, down)
    return downPeerOf(verdict, down) ?? api ?? (network === verdict ? undefined : network)
  },
  DNSReachable: ({ reason }, { api, pods, network, dns }) =>
    api ?? (NO_SERVICES.has(reason) ? undefined : (dns ?? pods ?? network)),
  MatchesSpec: ({ reason }, { api, host }) => (reason === 'SpecNotApplied' ? (api ?? host) : undefined),
}

const explainFromElsewhere = (host: HostVerdicts, causes: Parameters<CauseLookup>[1]): HostVerdicts =>
  mapVerdicts(host, (verdict, type) => {
    const cause = isTrue(verdict) ? undefined : CAUSES_ELSEWHERE[type]?.(verdict, causes)
    // A root cause must not become the effect of its own effect.
    return cause?.causedBy === verdict.reason ? verdict : asEffectOf(verdict, cause)
  })

/** Returns the fault of the packaged components if it may be what keeps DNS from answering. */
const dnsCauseOf = ({ ComponentsAvailable: components }: ClusterVerdicts): Verdict | undefined =>
  !isTrue(components) && /coredns/i.test(`${components.subject ?? ''} ${components.evidence ?? ''}`)
    ? components
    : undefined

const withDatastoreFix = (host: HostVerdicts, fix: CauseFix): HostVerdicts =>
  mapVerdicts(host, (verdict) => (LOST_DATA.has(verdict.reason) ? { ...verdict, fix } : verdict))

/**
 * Marks the verdicts that follow from a fault of the cluster or of another host. `isRecent` says whether a
 * host failed so recently that its pods may not run elsewhere yet.
 */
export const explainAcrossHosts = (
  { cluster, hosts }: Evaluation,
  input: ConditionInput,
  isRecent: (host: EvaluatedMember) => boolean,
): Evaluation => {
  const down = hosts.filter((host) => hostFaultOf(host) !== undefined)
  const faults = new Map(down.map((host) => [host.member.name, hostFaultOf(host)]))
  const causes: SharedCauses = {
    down: faults,
    api: apiCauseOf(cluster),
    endpoint: [cluster.APIAvailable].find(isFalse),
    host: down.map(hostFaultOf)[0],
    pods: down.filter(isRecent).map(hostFaultOf)[0],
    network: networkCauseOf(hosts, faults),
    stopped: (isMeant) => faults.get(hostThatStopped(input.outage, isMeant) ?? ''),
  }
  const explained = explainServices(cluster, causes)
  const shared = {
    ...causes,
    dns: causes.stopped(({ service }) => service === 'dns') ?? dnsCauseOf(explained),
  }
  const datastoreFix = damagedDatastoreFix(cluster.EtcdQuorum, input)
  return {
    cluster: explained,
    hosts: hosts.map(({ member, verdicts }) => ({
      member,
      verdicts: withDatastoreFix(explainFromElsewhere(verdicts, shared), datastoreFix),
    })),
  }
}
