import type { SelfReportedFactName } from '@drover/protocol'
import { readAgentFact, readBackupCopies, readDeniedOptions, readSchedule } from './agent.ts'
import { createK3sBinaryReader, createK3sReader, readK3sBinaryFact, readK3sFact } from './k3s.ts'
import { readK3sConfigFact } from './config.ts'
import { createDriftReader } from './drift.ts'
import { readEtcdMemberFact, readReachableEtcdPeers } from './etcd.ts'
import { readFirewall } from './firewall.ts'
import { createUnrecoveredPodsReader, readUnrecoveredPods } from './late-pods.ts'
import { createCachingBinaryInspector, inspectBinary } from '../../host/read/k3s-binary.ts'
import { readFullEtcd, readOldDatastores } from '../../host/read/datastore.ts'
import { readEtcdStopped } from '../../host/read/etcd-log.ts'
import { readLinkedFolders } from '../../host/read/k3s-folders.ts'
import { readClusterCaHashes, readNodePassword } from '../../host/read/tokens.ts'
import { readInstallablePackages, readSpecPackages } from '../../host/read/packages.ts'
import { readSnapshots } from '../../host/read/snapshots.ts'
import { readSysctls } from '../../host/read/sysctls.ts'
import { createManifestsReader, readManifests } from './manifests.ts'
import { readVip } from '../../host/read/vip.ts'
import { readOsUpdates, readRebootPending } from './os-updates.ts'
import type { FactReader } from './reader.ts'
import { defaultRouteState } from '../../core/linux/default-route.ts'
import { readAppliedRevision } from '../../host/read/applied-revision.ts'
import { readClaim, readK3sInstallRecord } from '../../host/read/k3s-markers.ts'
import { readDesiredServiceRoute, readRoutes } from '../../host/read/network.ts'
import { readEtcdRecord } from './etcd-record.ts'

/** A reader for each host fact in the protocol. */
export type FactReaders = { readonly [K in SelfReportedFactName]: FactReader<K> }

/** The default, stateless fact readers. */
export const FACT_READERS: FactReaders = {
  folders: readLinkedFolders,
  binary: readK3sBinaryFact,
  images: async (host) => (await readK3sInstallRecord(host))?.images ?? {},
  config: readK3sConfigFact,
  claim: readClaim,
  k3s: readK3sFact,
  sysctls: readSysctls,
  route: async (host) => defaultRouteState(await readRoutes(host)),
  fallbackLink: async (host) => (await readDesiredServiceRoute(host))?.always,
  snapshots: readSnapshots,
  schedule: readSchedule,
  manifests: readManifests,
  firewall: readFirewall,
  revision: readAppliedRevision,
  etcd: readEtcdMemberFact,
  etcdFull: readFullEtcd,
  etcdRecord: readEtcdRecord,
  etcdStopped: readEtcdStopped,
  oldDatastores: readOldDatastores,
  peers: readReachableEtcdPeers,
  trust: readClusterCaHashes,
  // Drover agents that can't update a Node's labels don't send this field.
  relabels: async () => true,
  vip: readVip,
  latePods: readUnrecoveredPods,
  packages: readSpecPackages,
  installable: readInstallablePackages,
  drift: createDriftReader(inspectBinary),
  nodePassword: readNodePassword,
  agent: readAgentFact,
  backupCopies: readBackupCopies,
  deniedOptions: readDeniedOptions,
  rebootPending: readRebootPending,
  osUpdates: readOsUpdates,
  // The checks take seconds, so only the resident process runs them.
  health: async () => null,
  applications: async () => undefined,
  // Only the resident process watches the Nodes.
  failoverGaps: async () => undefined,
}

/** These readers share one cache, so that a binary that was replaced by hand is hashed and run only once. */
const createInstallationReaders = (now: () => number): Partial<FactReaders> => {
  const inspect = createCachingBinaryInspector()
  const binary = createK3sBinaryReader(inspect)
  return { binary, k3s: createK3sReader(binary), drift: createDriftReader(inspect, now) }
}

/** Creates the fact readers that keep state between polls. They replace the stateless defaults. */
export const createStatefulReaders = (now: () => number): Partial<FactReaders> => ({
  ...createInstallationReaders(now),
  latePods: createUnrecoveredPodsReader(now),
  manifests: createManifestsReader(now),
})
