import type * as z from 'zod'
import type { DeepReadonly } from '../base/json.ts'
import { agentFact, canRelabelNodeFact, deniedOptionsFact } from './agent.ts'
import { applicationsFact } from './applications.ts'
import { backupCopiesFact, snapshotScheduleFact, snapshotsFact } from './snapshots.ts'
import {
  appliedRevisionFact,
  clusterClaimFact,
  imagesFact,
  k3sBinaryFact,
  k3sFact,
  k3sFoldersFact,
  podsUnreadyAfterUpgradeFact,
} from './k3s.ts'
import { k3sConfigFact, sysctlsFact, trustedCaFact } from './config.ts'
import {
  etcdFact,
  etcdFullFact,
  etcdPeersFact,
  etcdRecordFact,
  etcdStoppedFact,
  oldDatastoresFact,
} from './etcd.ts'
import { failoverGapsFact } from './failover.ts'
import { firewallFact } from './firewall.ts'
import { healthFact } from './health.ts'
import { installablePackagesFact, osUpdatesFact, packagesFact, rebootPendingFact } from './os-updates.ts'
import { manifestsFact } from './manifests.ts'
import { defaultRouteFact, fallbackLinkFact, vipFact } from './network.ts'
import { driftFact, nodePasswordFact } from './drift.ts'

/**
 * All the parts of a host's state (facts) that its Drover agent reports for the planner. The wire format,
 * planner input types, agent and tests are derived from this list.
 */
export const HOST_FACTS = {
  folders: k3sFoldersFact,
  binary: k3sBinaryFact,
  images: imagesFact,
  config: k3sConfigFact,
  claim: clusterClaimFact,
  revision: appliedRevisionFact,
  k3s: k3sFact,
  sysctls: sysctlsFact,
  route: defaultRouteFact,
  fallbackLink: fallbackLinkFact,
  snapshots: snapshotsFact,
  schedule: snapshotScheduleFact,
  manifests: manifestsFact,
  firewall: firewallFact,
  etcd: etcdFact,
  etcdFull: etcdFullFact,
  etcdRecord: etcdRecordFact,
  etcdStopped: etcdStoppedFact,
  oldDatastores: oldDatastoresFact,
  peers: etcdPeersFact,
  trust: trustedCaFact,
  relabels: canRelabelNodeFact,
  vip: vipFact,
  latePods: podsUnreadyAfterUpgradeFact,
  installable: installablePackagesFact,
  packages: packagesFact,
  health: healthFact,
  drift: driftFact,
  nodePassword: nodePasswordFact,
  agent: agentFact,
  backupCopies: backupCopiesFact,
  deniedOptions: deniedOptionsFact,
  rebootPending: rebootPendingFact,
  osUpdates: osUpdatesFact,
  failoverGaps: failoverGapsFact,
  applications: applicationsFact,
} as const

type Facts = typeof HOST_FACTS
/** The name of a fact that a host's agent reports about its own host. */
export type SelfReportedFactName = keyof Facts
/** A host's facts as its agent reports them. */
export type ReportedFacts = {
  readonly [K in SelfReportedFactName]: DeepReadonly<z.infer<Facts[K]['schema']>>
}
/** A host's self-reported facts as planner rules see them. */
export type SelfReportedFacts = { readonly [K in SelfReportedFactName]: ReturnType<Facts[K]['view']> }

const mapFacts = (
  valueOf: (fact: Facts[SelfReportedFactName], name: SelfReportedFactName) => unknown,
): unknown => Object.fromEntries(OWN_FACT_NAMES.map((name) => [name, valueOf(HOST_FACTS[name], name)]))

export const OWN_FACT_NAMES = Object.keys(HOST_FACTS) as readonly SelfReportedFactName[]
/** The facts that a fresh host reports. */
export const DEFAULT_REPORTED_FACTS = mapFacts(({ bare }) => bare) as ReportedFacts
/**
 * Builds the wire schema of each fact. A fact that an older agent doesn't report defaults to its value on a
 * fresh host. A fact that a fresh host doesn't have gets no default.
 */
export const reportedFactSchemas = () =>
  mapFacts(({ schema, bare }) => (bare === undefined ? schema : (schema as z.ZodType).default(bare))) as {
    readonly [K in SelfReportedFactName]: undefined extends Facts[K]['bare']
      ? Facts[K]['schema']
      : z.ZodDefault<Facts[K]['schema']>
  }

/** Reduces a host's reported facts to what planner rules see. */
export const toPlannerFacts = (reported: ReportedFacts): SelfReportedFacts =>
  mapFacts(({ view }, name) => (view as (value: unknown) => unknown)(reported[name])) as SelfReportedFacts

/** The facts of a fresh host as planner rules see them. */
export const DEFAULT_OWN_FACTS = toPlannerFacts(DEFAULT_REPORTED_FACTS)
